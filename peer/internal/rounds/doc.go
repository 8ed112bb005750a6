// Package rounds keeps the tables of kept values equal among neighbors, outside the log, and knows whether this peer's table
// is complete.
//
// It is pure: no sockets, clock, goroutines or locks. Its times count from the start of its peer. Package mesh drives it.
//
// Changes travel as messages. A round is anti-entropy for what those did not bring: to a newcomer, and after an absence that
// was longer than the retention.
//
// # Terms
//
//	digest     the XOR of the hashes of all stamps in a table, or in one of its 256 buckets
//	round      one peer sends the digests of its buckets (SUMS), and its neighbor answers with the values of those that differ
//	slice      up to 64 KiB of that answer. It ends with SYNCED, and the next one must be asked for
//	complete   a table has all that a complete neighbor had, or was the first of its mesh
//	distance   how many links away the nearest complete table is
//
// # Files
//
//	rounds.go    the links, and the notes by which neighbors learn that they differ
//	ask.go       asking for a round, and taking its values
//	serve.go     answering
//	complete.go  the distance, and the [State] that readers are told
//
// # Invariants
//
//   - Neighbors whose tables are equal and still send each other nothing.
//   - A round does not overtake the log: a value waits while its own message is on its way, so readers get a series whole.
//   - While a complete table is in reach, a peer becomes complete only through a complete neighbor.
package rounds
