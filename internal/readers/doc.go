// Package readers has the rules for a peer's local readers: where each begins, how far it reads ahead, and when its position
// moves. The node drives it with goroutines and locks, and the simulator without.
//
// It is pure: no clock, files, goroutines or locks. Which message comes next, and what is missing, is decided in package journal.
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
// A [Reader] has two sides, the event loop and the program. Methods that touch what both use say that they are shared, and the
// shell calls them under one lock for each reader. Methods that take the log run on the loop.
//
// A [Set] belongs to the loop, and says which readers to fill in a turn.
//
// # Invariants
//
//   - A position is never beyond a message that the program has not been given, or that a feed has not confirmed.
//   - The queue is bounded. The rest stays in the log, so a reader may be as slow as the log is long, and holds up no other.
//   - A loss that an expired message would have shown is shown by the next message of its kind.
package readers
