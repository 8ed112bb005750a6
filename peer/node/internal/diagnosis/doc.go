// Package diagnosis detects problems between a node and its mesh. It reports them in the log, in the status, and in the errors
// of calls that time out. This package collects the evidence and decides when to report. The pure package doctor turns the
// evidence into messages.
//
// # Terms
//
//	finding    a cause code, a description and a remedy, from package doctor
//	warning    a finding about a lasting problem. Being the only peer is not a problem
//	obstacle   the one finding that best explains why the peer has no link
//	stranger   a peer on this network that shares no key with this peer, or uses another protocol version
//	guest      a peer that has links, but that its neighbors cannot dial
//
// # Parts
//
// The methods of [Monitor] are grouped in one file for each kind of problem.
//
//	alone.go       the peer has no link. obstacle.go summarizes the cause in one sentence
//	strangers.go   peers with another key or version. locked_out.go covers former machines of this mesh
//	outdated.go    peers whose release is too old for a link
//	outside.go     a peer without a key has refused an address
//	key_file.go    the key file has become unusable
//	guest.go       the neighbors cannot dial the peer, or it is not on the default port
//	links.go       links go up or down, flap, or are evicted. changes.go records recent changes for the status
//	retention.go   the size limit evicts messages before their retention time ends
//	values.go      the value table is full, or a wrong clock overwrote a value
//
// The Monitor gets its evidence as the transport's Observer, and from the protocol core's events and effects. Its methods must be
// called on the event loop, unless they take a context or their comment says otherwise.
//
// # Invariants
//
//   - The Monitor only observes. It changes nothing in the protocol core or in the transport.
//   - Each problem is logged once or at a limited rate, however often a remote peer causes it.
package diagnosis
