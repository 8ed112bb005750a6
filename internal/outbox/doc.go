// Package outbox has all rules for the peer's own messages, from their acceptance to their acknowledgement. The node drives it with
// goroutines and locks, and the simulator without.
//
// It is pure: no clock, files, goroutines or locks. It reaches the protocol through [Core], and leaves the files to package segment.
//
// # Terms
//
//	accepted      a message has its ID, and its publisher has returned
//	published     it is in the log, from where links and readers take it
//	synced        its record would survive a power cut
//	acknowledged  a caller is told that it has the copies which it asked for
//	evicted       it left the log before the disk took it, so it will never be synced
//	count         a message's place among all that this run has accepted, from 1. Unlike its number, it goes on in a new epoch
//	key           an idempotency key, which the manual calls the sender's id
//	write-ahead   a message is synced before it is published
//
// # Parts
//
// An [Outbox] has these, with a Queue for each [Lane].
//
//	Keys    says whether a message is a retry
//	Queue   numbers messages, and holds them until the event loop publishes them
//	Feeder  takes records from the log, or ahead of it from the queue, and adds them to the Acks
//	Acks    buffers records for the saver, learns what is synced, and answers the callers that wait
//
// A peer without a disk has only the first two. A peer that traces also decides here which messages are traced (sampling.go), and
// how long their spans last (publish_span.go).
//
//	without a key   Queue ──> log ──> Feeder ──> Acks ──> saver
//	with a key      Queue ──> Feeder ──> Acks ──> saver, and after the sync Queue ──> log
//
// # Drivers
//
// Methods that say that they are shared touch what both callers and the event loop use, so the node calls them under one lock.
// All others belong to the loop. A caller does Prepare, Accept and perhaps Request. A turn of the loop does Take, Publish and
// Tend, then the core's effects, then Save and EndFlushes.
//
// The saver's driver repeats three calls: [Acks.Take] unless the saver is full, the saver's step with [Acks.Awaited], and [Acks.Settle].
//
// # Rules
//
// The peer's own disk is a copy when the messages are synced, and all records that were added before the caller came. All callers
// that wait at the same time share one sync. Package replica counts the neighbors' copies, which also stand in for a disk that fails.
// A caller waits for them for [CopiesWithin] after their last progress, and for [CopiesLimit] in all.
//
// If one message of a batch has a key, the whole batch is written ahead, after all messages before it. A disk that fails holds
// nothing up: then the batch is added out of its turn, and published without its sync.
//
// A disk that falls behind by the whole log loses messages. Their counts are remembered, and each caller that asks about one
// of them gets [ErrEvicted], however late it comes. Other callers are not affected. What was written ahead cannot be lost so.
//
// # Invariants
//
//   - Messages are published in the order of their counts.
//   - While the disk works, no other peer has a message whose key this peer could forget in a power cut.
//   - No caller is acknowledged with fewer copies than it asked for. At a peer with a disk, only synced ones count.
//   - Of the callers that wait for this disk alone, none is answered before an earlier one that waits for no later message.
package outbox
