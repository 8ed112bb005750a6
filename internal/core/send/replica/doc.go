// Package replica finds out which neighbors have a copy of a peer's own messages. It also answers the neighbors' queries about
// their messages.
//
// The package is pure: it uses no clock, sockets, goroutines or locks. Package mesh transports its notes (control frames).
// Package outbox decides how many copies are enough, and waits for the disk. This package transfers no messages: the broadcast
// layer does that.
//
// The broadcast layer's high-water marks cannot serve this purpose. They are never sent back to the peer that delivered a
// message, they hide holes, and they do not say whether a message is on disk.
//
// # Notes
//
//	want   PUBLISHER LAST COUNT   tell me when you have these COUNT messages up to LAST
//	holds  PUBLISHER LAST COUNT   I have each of them, synced if I have a data folder
//	behind AGE                    I have received messages in the last second, and the newest is this old
//
// COUNT is sent in the note's Age field.
//
// # Commits
//
// A sender without a disk that exits soon leaves the number of copies to its neighbor:
//
//	commits   DISKS                  I answer "commit", once this many disks have the messages
//	commit    PUBLISHER LAST COUNT   store these messages as durably as your own
//	committed PUBLISHER LAST COUNT   they are stored so
//
// Package plumtree sends the requests as part of its handoff, and package outbox serves them.
//
// # Rules
//
// Each query ("want") costs the neighbor a sync. So a publisher queries only as many neighbors as it needs, and prefers those
// that answered fastest before. The new queries of one turn are merged. An unanswered query is repeated separately every
// [askEvery], to all neighbors that would count, until its caller has an answer. A peer opens three links, so its direct
// neighbors are enough for three copies.
//
// Because queries are repeated, a neighbor may drop any query. It drops queries beyond its limits, and queries about messages
// in a hole. It drops all queries while its copies would not last: if it is short-lived, if it is shutting down, or if it has
// no disk and has run for less than a second.
//
// # Invariants
//
//   - A peer sends "holds" only after it has found each of the messages in its log. Messages that it read from the data folder
//     at startup count as synced. After a failed sync and a kill, however, they may exist only in the page cache.
//   - A copy counts only while the link to its holder is up, and only once per address. So a restarted neighbor counts as one
//     copy.
package replica
