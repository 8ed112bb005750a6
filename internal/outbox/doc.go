// Package outbox follows the peer's own messages from their acceptance to their acknowledgement. The node drives it with
// goroutines and locks, and the simulator through mesh.Outbox.
//
// It is pure: no clock, files, goroutines or locks. It reads the log through [Log], and leaves the files to package segment.
//
// # Terms
//
//	accepted      a message has its ID, and its publisher has returned
//	published     it is in the log, from where links and readers take it
//	synced        its record would survive a power cut
//	acknowledged  a caller is told that it is synced
//	evicted       it left the log before the disk took it, so it will never be synced
//	count         a message's place among all that this run has accepted, from 1. Unlike its number, it goes on in a new epoch
//	key           an idempotency key, which the manual calls the sender's id
//	write-ahead   a message is synced before it is published
//
// # Parts
//
// Each part has one file, and may have a lock of its own in the shell.
//
//	Keys    says whether a message is a retry
//	Queue   numbers messages, and holds them until the event loop publishes them
//	Feeder  takes records from the log, or ahead of it from the queue, and adds them to the Acks
//	Acks    buffers records for the saver, learns what is synced, and answers the callers that wait
//
// A peer without a disk has only the first two.
//
//	without a key   Queue ──> log ──> Feeder ──> Acks ──> saver
//	with a key      Queue ──> Feeder ──> Acks ──> saver, and after the sync Queue ──> log
//
// The saver's driver repeats three calls: [Acks.Take] unless the saver is full, the saver's step with [Acks.Awaited], and [Acks.Settle].
//
// # Rules
//
// A caller is acknowledged when its messages are synced, and all records that were added before it came. All callers that wait
// at the same time share one sync. While the disk fails they get its error at once, and the saver tries again by itself.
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
//   - No caller is acknowledged for a message that is not synced.
//   - No caller is answered before one that came earlier and waits for no later message.
package outbox
