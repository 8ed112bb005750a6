package doctor

import (
	"net/netip"
	"time"

	"hearsay/peer/wire"
)

// Observations are what one run of the doctor has seen. Errors are their texts, and empty if there was none.
type Observations struct {
	Keys      []string // fingerprints; none in an open mesh
	KeyErr    string   // the key file cannot be used, so the mesh was not contacted
	Network   Network
	Multicast Multicast
	Ports     Ports
	Lookups   []Lookup
	Servers   []string // this machine's name servers, in their order
	Peers     []Peer
	Partial   bool // there are more peers than were visited
	Strangers []Stranger
	Collector Collector
}

// Network is this machine's interfaces.
type Network struct {
	Online    bool        // one besides loopback has a carrier and an address
	LocalOnly bool        // the flags keep the peer to this machine
	Used      []Interface // for multicast, the most promising first
	Left      int         // how many more there are than a peer joins
	Err       string
}

// Interface is one on which a peer would announce itself.
type Interface struct {
	Name     string
	Addr     netip.Prefix
	MTU      int
	Carrier  bool
	Loopback bool
}

// Multicast is how the group fared.
type Multicast struct {
	Group   netip.AddrPort // zero if multicast is off
	OpenErr string
	Asked   bool // the doctor announced itself. It does not among strangers alone, which would warn of it
	SendErr string
	Echo    bool // its own announcement came back
	Foreign bool // an announcement came from another machine
}

// Ports are the TCP ports that a peer would listen on.
type Ports struct {
	Wanted   uint16 // for links
	Fixed    bool   // by --listen; otherwise a peer takes the next free one
	Got      uint16 // the doctor's own
	Holder   string // the peer on this machine that has Wanted, if one was found
	Err      string // --listen fails for another reason than a taken port
	Services []Service
}

// Service is a listener besides that for links, which cannot be opened.
type Service struct {
	Flag  string
	Taken bool
	Err   string
}

// Lookup is the look-up of one name of the join list.
type Lookup struct {
	Name  string
	Took  time.Duration
	Found int
	Err   string
}

// Result is the outcome of one test of a peer.
type Result string

// The results. Unknown is the zero value.
const (
	Unknown Result = ""
	Yes     Result = "yes"
	No      Result = "no"
)

// Peer is an address at which there should be a peer of this mesh.
type Peer struct {
	Dial
	ID    wire.ID // empty until it is heard or answers
	Root  wire.ID
	Local bool // it runs on this machine
	Moved bool // it was found behind the port that the join list stands for

	Announced bool   // its multicast came
	HearsUs   Result // our multicast reached it

	Connect  time.Duration // how long TCP took
	DialBack Result
	BackPort uint16         // the port that it was asked to dial
	BackTo   netip.Addr     // our address as it sees it, if it says
	NAT      bool           // that is no address of this machine
	BackErr  wire.Reason    // why the dial-back failed, if it says
	Doubtful bool           // the dial-back went to another port or address than a peer here would have
	Large    Result         // large frames pass
	Clock    *time.Duration // how far its clock is ahead of ours, if it says
}

func (p *Peer) reached() bool { return p.Reason == "" }

// Collector is what became of an export of each signal that is on.
type Collector struct {
	Warnings []string // about the variables
	Exports  []Export
}

// Export is one signal's way to the collector.
type Export struct {
	Signal   string
	Endpoint string
	Err      string
}
