// Package replica finds out which neighbors have a copy of a peer's own messages, and answers that question for theirs.
//
// It is pure: no clock, sockets, goroutines or locks. Package mesh carries its notes, and package outbox decides what is enough,
// and waits for the disk. It moves no message: the broadcast does that.
//
// Marks would not do. They never go back to the peer that brought a message, they hide holes, and they say nothing of disks.
//
// # Notes
//
//	want   PUBLISHER LAST COUNT   tell me when you have these COUNT messages up to LAST
//	holds  PUBLISHER LAST COUNT   I have each of them, synced if I have a data folder
//	behind AGE                    I have taken messages in the last second, and the newest is this old
//
// COUNT travels in the place of a note's age. Releases before 0.5 ignore all three, so they relay and never count.
// Release 0.5 never says behind, so a caller does not wait longer for it.
//
// # Rules
//
// Each question costs a neighbor a sync. So a publisher asks only as many as it needs, those that have answered first before.
// The new questions of one turn are merged. Each is repeated by itself every [askEvery], to all neighbors that would count, until
// its caller has an answer. A peer opens three links, so three copies need no routing.
//
// So a neighbor may drop any question: one beyond its limits, one about messages in a hole, and all while its copies would not
// last. That is so at a visitor, at a peer that stops, and in the first second of a peer without a disk.
//
// # Invariants
//
//   - A peer says holds only of messages that it has found in its log, one by one. Those that its start has read from the data
//     folder count as synced, although after a failed sync and a kill the page cache may be alone in having them.
//   - A copy counts only while the link to its holder is up, and once for each address. So a restarted neighbor is one copy.
package replica
