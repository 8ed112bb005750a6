// Package journal keeps messages, and reads them to whoever is behind.
//
// It is pure: it has no clock, files or locks. The times of a [Log] count from when its peer started.
//
// # State
//
// A Log holds what a peer has taken lately, bounded by bytes and age. New messages are appended, and history is put at its
// start, the newest first. It consists of chunks of memory, and evicts whole ones: always the one whose newest message is the
// oldest. So old messages that come late do not push out new ones. Each message points to the one before it of the same
// [Origin]. Of each origin the log knows the last message, so it finds them all, wherever they lie.
//
// A [Reader] is a cursor: a place in the log, and for each origin the number of the last message that it has read. So any
// number of readers, however slow, cost no copies. What it is owed, and leaves the log before it has read that, is counted
// as missed.
//
// A [Position] is how far a reader has read, as a text. With it, the reader goes on at any peer.
//
// # Rules
//
// A reader may be owed messages that history has yet to bring. While they are awaited, it passes over the later ones of that
// origin, and reads those of others. When it is at the end of the log, and they have come or were given up, it finds them by
// their pointers, and reads them in the order of the log.
//
// A new reader is owed what comes from now on: of an origin that has spoken here, all that follows its last message; of any
// other, what was published since this peer started. A reader that goes on from a position is owed all that follows the
// numbers in it. The position also has a time: of other origins, the reader is owed what was published since then.
//
// A message that is marked [Late] is kept for other peers, but no reader gets it. That is for those that this peer was owed,
// and that had expired when they came: they may have been read before. An origin that was forgotten, and speaks again, goes on
// where it was: the log remembers the last message of the 32,768 origins that were forgotten last, and of at most twice as many.
//
// # Invariants
//
//   - A reader gets each message once, and those of an origin in order.
//   - The messages of an origin lie in the log in the order of their numbers.
//   - A frame in the log is never changed, so that all links send the same bytes.
//   - The log never holds more than its limit, unless one chunk alone is larger.
package journal
