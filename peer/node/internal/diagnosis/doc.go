// Package diagnosis watches a node, and says what is wrong between it and its mesh: in the log, in the status, and in the errors of
// calls that time out. It collects the evidence, and decides when to speak. The pure package doctor turns evidence into sentences.
//
// # Terms
//
//	finding    a cause, a text and a remedy, from package doctor
//	warning    a finding that lasts, and is a problem. To be the only peer is none
//	obstacle   the one finding that best explains why the peer has no link
//	stranger   a peer on this network that has none of this one's keys, or another protocol version
//	guest      a peer that has links, and that its neighbors cannot dial
//
// # Parts
//
// A [Monitor] has a file for each trouble.
//
//	alone.go       the peer has no link, and why. obstacle.go says it in one sentence
//	strangers.go   peers with another key or version. locked_out.go has those that were machines of this mesh
//	guest.go       the neighbors cannot dial it, or its port has moved
//	links.go       links come, go, flap and evict each other. changes.go keeps the last changes for the status
//	retention.go   the log's size ends messages before their age does
//	values.go      the table of kept values is full or overruled, or a neighbor is of an earlier release
//
// Evidence comes from the transport, whose Observer the Monitor is, and from the core's events and effects. Methods run on the loop,
// unless they say otherwise or take a context.
//
// # Invariants
//
//   - It only watches: it changes nothing in the core or in the transport.
//   - Each trouble is logged once, or at a limited rate, however often a stranger causes it.
package diagnosis
