// Package rounds implements anti-entropy for the tables of kept values: it keeps the tables of neighbors equal, without using
// the log. It also tracks whether this peer's table is complete.
//
// The package is pure: it uses no sockets, clock, goroutines or locks. Its times are durations since the peer's start. Package
// mesh drives it.
//
// Changes to values normally travel as messages. A round transfers the changes that a peer did not get that way, because it has
// just joined or was offline for longer than the retention time.
//
// # Terms
//
//	digest     the XOR of the hashes of all stamps in a table, or in one of its 256 buckets
//	round      one peer sends the digests of its buckets (SUMS), and its neighbor answers with the values in the buckets that differ
//	slice      up to 64 KiB of that answer. It ends with SYNCED, and the peer must request the next slice
//	complete   describes a table that has every value that a complete neighbor had, or that was the first in its mesh
//	distance   how many links away the nearest complete table is
//
// # Files
//
//	rounds.go    the links, and the notes by which neighbors learn that they differ
//	ask.go       requesting a round, and receiving its values
//	serve.go     serving a round
//	early.go     the values that a round has brought before their messages
//	complete.go  the distance, and the [State] that readers see
//	awaited.go   the machines that have values which the loading peers lack
//	fallback.go  serving a saved table while such a machine is absent
//
// # Invariants
//
//   - Neighbors send each other nothing while their tables are equal and unchanged.
//   - A round does not wait for the log. A value is marked as early while its own message is in flight, so readers still get
//     every update of a series.
//   - While a complete table is reachable, a peer's table becomes complete only through a complete neighbor. A path that leads
//     through a short-lived or stopping peer does not count.
package rounds
