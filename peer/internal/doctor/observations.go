package doctor

import (
	"net/netip"
	"time"

	"hearsay/peer/wire"
)

// Observations are what one run of the doctor has seen. Errors are their texts, and empty if there was none.
type Observations struct {
	System    string   // as runtime.GOOS
	Keys      []string // fingerprints; none in an open mesh
	KeyErr    string   // the key file cannot be used, so the mesh was not contacted
	KeyClosed bool     // that is the service's key file, and only this user may not read it
	Network   Network
	Multicast Multicast
	Ports     Ports
	Lookups   []Lookup
	Servers   []string // this machine's name servers, in their order
	Peers     []Peer
	Partial   bool // there are more peers than were visited
	Strangers []Stranger
	Collector Collector
	MQTT      MQTT
	Bridge    Bridge

	Advertised Advertised
	Paths      []Path
	Folder     Folder // of --data
	Settings   Settings
	Mistyped   []string // a sentence for each variable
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
	Holder   string // the peer that runs on this machine, if one was found
	Held     uint16 // its port
	Unsure   string // why a peer that was not found may run here all the same
	Err      string // --listen fails for another reason than a taken port
	Services []Service
}

// Advertised is the address of --advertise, if that names a host, and what became of the doctor's own dial to it.
type Advertised struct {
	Addr    netip.AddrPort
	Own     bool        // it is an address of this machine
	Near    bool        // it is on a network of this machine, so no router is in between
	Reached Result      // it leads to the running peer, or to the doctor
	Reason  wire.Reason // why TCP did not connect
	Detail  string      // the system's words, if it knew that there is no way
}

// Path is a file or folder that a peer would write.
type Path struct {
	Flag, Path, Err string
	Full            bool // its disk has no room left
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
	Doubtful bool           // the dial-back went to a port that the doctor has only borrowed
	Large    Result         // large frames pass
	Clock    *time.Duration // how far its clock is ahead of ours, if it says

	NamesAdvertised bool // it has dialled the running peer at the advertised address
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
