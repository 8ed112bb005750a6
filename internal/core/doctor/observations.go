package doctor

import (
	"net/netip"
	"time"

	"hearsay/internal/core/wire"
)

// Observations are the results of one run of the doctor. Errors are stored as text, which is empty if there was no error.
type Observations struct {
	System    string   // the value of runtime.GOOS
	Keys      []string // the keys' fingerprints; empty in a mesh without keys
	KeyErr    string   // why the key file cannot be used; if set, the mesh was not contacted
	KeyClosed bool     // the only problem with the key file is that it is the service's, and this user may not read it
	KeyWanted string   // the name of a peer that runs here with a key, if the doctor was given none; the mesh was not contacted
	Network   Network
	Multicast Multicast
	Ports     Ports
	Lookups   []Lookup
	Servers   []string // this machine's name servers, in the configured order
	Peers     []Peer
	Partial   bool // the doctor knows of more peers than it has contacted
	Strangers []Stranger
	Collector Collector
	MQTT      MQTT
	Bridge    Bridge

	Missing    []string // one description for each machine that the running peer misses
	MissingErr string   // why the running peer did not list the machines
	Outsiders  []Doubt  // the running peer's warnings with the cause Outside

	OtherVersions []Doubt // the running peer's warnings with the cause OtherVersion

	Advertised Advertised
	Paths      []Path
	Folder     Folder // the folder given by --data
	Settings   Settings
	Mistyped   []string // one sentence for each environment variable whose name seems mistyped

	OpenUnasked []string // the errors with which a peer would refuse to run open
}

// Network describes this machine's network interfaces.
type Network struct {
	Online    bool        // some interface other than loopback has a carrier and an address
	LocalOnly bool        // the flags restrict the peer to this machine
	Used      []Interface // the interfaces used for multicast, the most promising first
	Left      int         // how many further interfaces there are, on which a peer does not join the group
	Err       string

	// LinkLocal names the connected interfaces that --interface allows, if they have link-local IPv6 addresses and no others.
	LinkLocal []string
}

// Interface is a network interface on which a peer would announce itself.
type Interface struct {
	Name     string
	Addr     netip.Prefix
	MTU      int
	Carrier  bool
	Loopback bool
}

// Multicast is the result of the multicast test.
type Multicast struct {
	Group   netip.AddrPort // zero if multicast is off
	OpenErr string
	// Asked is true if the doctor sent its own announcement. It sends none if it hears only incompatible peers, because they
	// would log a warning about it.
	Asked   bool
	SendErr string
	Echo    bool // the doctor received its own announcement
	Foreign bool // the doctor received an announcement from another machine
}

// Ports are the TCP ports that a peer would listen on.
type Ports struct {
	Wanted   uint16 // the port that a peer would try first for its links
	Fixed    bool   // --listen fixes the port; otherwise a peer takes the next free one
	Got      uint16 // the port on which the doctor itself listens
	Holder   string // the name of the peer that runs on this machine, if one was found
	Held     uint16 // the port of Holder
	Silent   bool   // a peer on this machine accepts a connection to its API, but does not answer
	Unsure   string // why a peer may be running on this machine although none was found
	Err      string // why --listen fails, if the reason is not that the port is taken
	Services []Service
}

// Advertised is the address from --advertise, if that flag names a host, and the result of the doctor's own dial to that
// address.
type Advertised struct {
	Addr    netip.AddrPort
	Own     bool        // the address belongs to this machine
	Near    bool        // the address is in one of this machine's subnets, so there is no router in between
	Reached Result      // whether the address leads to the running peer or to the doctor
	Reason  wire.Reason // why TCP did not connect
	Detail  string      // the operating system's error, if it reported that the address is unreachable
}

// Path is a file or folder that a peer would write.
type Path struct {
	Flag, Path, Err string
	Full            bool // the path's disk is full
	NoInodes        bool // the path's file system has no free inode

	Failure, Remedy string // what the running peer reports of its disk; the other fields are then empty
}

// Service is a listener of the peer, other than the one for links, that cannot be opened.
type Service struct {
	Flag  string
	Taken bool
	Err   string
}

// Lookup is the DNS lookup of one name in the join list.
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
	ID    wire.ID // empty until the peer's announcement or answer is received
	Root  wire.ID
	Local bool // the peer runs on this machine
	Moved bool // the peer was found at a higher port than the one that the join list implies

	Support wire.Support // whether the peer's release is recent enough for a link

	Announced bool   // the doctor received the peer's multicast announcement
	HearsUs   Result // whether the peer received the doctor's multicast announcement

	Connect  time.Duration // how long the TCP connection took to establish
	DialBack Result
	BackPort uint16         // the port that the peer was asked to dial back
	BackTo   netip.Addr     // this machine's address as the peer sees it, if the peer reports it
	NAT      bool           // BackTo is not an address of this machine
	BackErr  wire.Reason    // why the dial-back failed, if the peer reports it
	Doubtful bool           // the dial-back went to a temporary port that only the doctor used
	Large    Result         // whether large frames get through
	Clock    *time.Duration // how far the peer's clock is ahead of this machine's; nil if the peer does not report its time

	NamesAdvertised bool // the peer has dialled the running local peer at the advertised address
}

func (p *Peer) reached() bool { return p.Reason == "" }

// Collector holds the results of a test export of each enabled telemetry signal.
type Collector struct {
	Warnings []string // warnings about the telemetry environment variables
	Exports  []Export
}

// Export is the result of exporting one signal to the collector.
type Export struct {
	Signal   string
	Endpoint string
	Err      string
	Remedy   string // for Err; empty if the error does not show its cause
}
