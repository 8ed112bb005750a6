// Package readers has the rules for a peer's local subscriptions: where each one starts, how far it prefetches, and when its
// position advances. The node calls the package from several goroutines, under locks. The simulator needs neither.
//
// The package is pure: it uses no clock, files, goroutines or locks. Package journal decides which message is next, and
// which messages are missing.
//
// # Terms
//
//	cursor      where a reader is in the log. It is ahead of the program by the queue and the batch
//	queue       the messages that the loop has read ahead (prefetch)
//	batch       the queue that the program took last
//	position    the offset from which another reader can resume
//	feed        a reader that confirms each message (manual acknowledgement). Any other confirms what it is given
//	checkpoint  what a position may skip once the program has all of the queue, such as messages of other topics
//
//	log ──Fill──> queue ──Take──> batch ──Give──> program ──Confirm──> position
//
// # Sides
//
// A [Reader] has two users: the event loop and the subscribing program. The caller keeps one lock for each reader. Methods
// that access the state of both users say that this lock must be held. Methods with a log parameter run on the event loop.
//
// A [Set] belongs to the event loop. It selects the readers to fill in each turn of the loop.
//
// # Invariants
//
//   - A position is never beyond a message that the program has not been given, or that a feed has not confirmed.
//   - The queue is bounded. The rest stays in the log, so a reader may be as slow as the log is long, and holds up no other.
//   - If a message that carries a loss report expires before delivery, the next message of the same kind, transient or not,
//     carries the report.
package readers
