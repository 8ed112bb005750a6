// Package journal keeps messages, and reads them to whoever is behind.
//
// It is pure: it has no clock, files or locks. The times of a [Log] count from when its peer started, so those of history are
// negative.
//
// # State
//
// A Log holds what a peer has taken lately, bounded by bytes and age. New messages are appended. History arrives newest first,
// and each of its messages is put before all others. The log consists of chunks of up to 256 KiB, and evicts whole ones: the
// one whose newest message is the oldest. So old messages that come late push out new ones only while a reader waits for them
// (evict.go). Each message points to the one before it of the same [Origin]. Of each origin the log knows the last message, so it
// finds them all, wherever they lie.
//
// What history has yet to bring of an origin is a list of holes ([Hole]). Usually there is one, before the first message, and
// history takes its last message each time. If nobody has that one, history goes on with a lower one, which splits the hole.
// The caller says when a hole is no longer awaited. It also says when a read by time may end ([Log.Consult]).
//
// A [Reader] is a cursor: a place in the log, and for each origin the number of the last message that it has read. So any
// number of readers, however slow, cost no copies. What it is owed, and leaves the log before it has read that, is counted
// as missed.
//
// A [Position] is how far a reader has read, as a text: those numbers, a time, and the clock by which that time is told. With
// it, the reader goes on at any peer.
//
// What the peer knows of messages that the log does not hold is in package loss. Neighbors exchange that as notes ([Log.AllNotes],
// [Log.Learn], [Log.News]). Package position has the form of a position's text.
//
// The log feeds a table of kept values (values.go), and says which of them are due for a copy (value_copy.go). A reader may
// select topics, and gets from the table the values whose messages it has not got (presenter.go), and a [Router] finds the readers of each new message.
//
// Transient messages have a second Log, which a reader reads in turn with the first (lane.go).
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
// At a peer with a disk it reads those, and all that it catches up on, in the order of publication (order.go).
//
// A reader is told of what it is owed and does not get. If it has a number of the publisher, the messages are counted as missed.
// Otherwise the next message shows a gap ([GapCause]). A position keeps what its reader was told, so nothing is told twice, and
// what no message has shown yet, so nothing is forgotten. Package loss decides where a position lies at another peer, and what its
// reader is told there.
//
// A message is marked [Late] if it had expired when it came. No reader gets it, since it may have been read before: it counts
// as missed. It is kept so that the run has no hole. An origin that was forgotten, and speaks again, goes on where it was: the log
// remembers the last number of the 32,768 to 65,536 origins that were forgotten last.
//
// # The disk
//
// An [Unsaved] cursor yields a [Record] for each message that enters the log, and one of notes whenever those change. A
// [Saver] writes them to segments. Once they are there, they leave memory (file_store.go), and cursors read them in [Pages].
// Those that must leave it before become holes (unsaved_holes.go).
// At the next start [Log.Restore] learns from the saver's catalog which there are. For a shell without one, [Saved] gathers them all.
// They are history: a new reader gets neither them nor what their publishers said while this peer was off. Missing
// numbers become holes.
//
// # Invariants
//
//   - A reader gets each message once, and those of an origin in order.
//   - The pointers of an origin lead through its messages in the order of their numbers. They lie in the log in that order, too,
//     except for those that have filled a hole above other messages.
//   - A frame in the log is never changed, so that all links send the same bytes.
//   - The log never holds more than its limit, unless one chunk alone is larger.
package journal
