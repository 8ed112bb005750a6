// Package journal keeps messages, and reads them to whoever is behind.
//
// It is pure: it has no clock, files or locks. The times of a [Log] count from when its peer started, so those of history are
// negative.
//
// # State
//
// A Log holds what a peer has taken lately, bounded by bytes and age. New messages are appended. History arrives newest first,
// and each of its messages is put before all others. The log consists of chunks of up to 256 KiB, and evicts whole ones: always
// the one whose newest message is the oldest. So old messages that come late do not push out new ones. Each message points to
// the one before it of the same [Origin]. Of each origin the log knows the last message, so it finds them all, wherever they lie.
//
// What history has yet to bring of an origin is a list of holes ([Hole]). Usually there is one, before the first message, and
// history takes its last message each time. If nobody has that one, history goes on with a lower one, which splits the hole.
// The caller says when a hole is no longer awaited.
//
// A [Reader] is a cursor: a place in the log, and for each origin the number of the last message that it has read. So any
// number of readers, however slow, cost no copies. What it is owed, and leaves the log before it has read that, is counted
// as missed.
//
// A [Position] is how far a reader has read, as a text: those numbers, and a time by the wall clock. With it, the reader goes on
// at any peer.
//
// # Rules
//
// A new reader gets no message that is already here. Of an origin that has spoken here, it is owed all that follows the last
// message; of any other, what was published since this peer started. A reader that goes on from a position is owed all that
// follows the numbers in it, and of other origins what was published since the position's time.
//
// A reader may be owed messages that history has yet to bring. While they are awaited, it passes over the later ones of that
// origin, and reads the rest. Once they have come or were given up, and the reader is at the end of the log, it goes back for
// them and for those that it passed over. It finds them by their pointers, and reads them in the order of the log where it can.
//
// A message is marked [Late] if it had expired when it came. No reader gets it, since it may have been read before. It is kept so
// that the run has no hole. An origin that was forgotten, and speaks again, goes on where it was: the log remembers the last
// number of the 32,768 to 65,536 origins that were forgotten last.
//
// # Invariants
//
//   - A reader gets each message once, and those of an origin in order.
//   - The pointers of an origin lead through its messages in the order of their numbers. They lie in the log in that order, too,
//     except for those that have filled a hole above other messages.
//   - A frame in the log is never changed, so that all links send the same bytes.
//   - The log never holds more than its limit, unless one chunk alone is larger.
package journal
