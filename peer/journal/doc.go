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
// A [Position] is how far a reader has read, as a text: those numbers, a time, and the clock by which that time is told. With
// it, the reader goes on at any peer.
//
// The log also has a memory of what it does not hold. Neighbors exchange it as notes ([Log.Notes], [Log.Learn], [Log.News]):
//
//   - Clocks. Each peer begins with its own, and takes the oldest that it hears of. A clock outlives its peer, and ends only
//     when all peers stop and none has a disk. Younger clocks are remembered if a position refers to them.
//   - Absences: the last message of a publisher, if it has expired, was evicted or forgotten, or was announced and has not come.
//   - How far back these are complete. A neighbor that sends no notes vouches for its uptime, up to the retention window.
//   - Late arrivals, which may lie before the time of a position that has dropped publishers.
//
// The log feeds a table of kept values (values.go), and says which of them are due for a copy (value_copy.go). A reader may
// select topics (show.go), and a [Router] finds the readers of each new message.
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
// A reader is told of what it is owed and does not get. If it has a number of the publisher, the messages are counted as missed.
// Otherwise the next message shows a gap ([GapCause]). A position keeps what its reader was told, so nothing is told twice, and
// what no message has shown yet, so nothing is forgotten.
//
// A peer that knows a position's clock places the position by it, and knows that a chain of linked peers leads back to it. If it
// does not, there is a gap, and the reader gets all that is kept and that its numbers do not cover. The wall clock places only
// positions without a clock, and those whose clock may have been lost among peers without notes. Right after its start a peer
// has no evidence yet, so a resumed reader waits for that for a moment.
//
// A message is marked [Late] if it had expired when it came. No reader gets it, since it may have been read before: it counts
// as missed. It is kept so that the run has no hole. An origin that was forgotten, and speaks again, goes on where it was: the log
// remembers the last number of the 32,768 to 65,536 origins that were forgotten last.
//
// # The disk
//
// An [Unsaved] cursor yields a [Record] for each message that enters the log, and one for the memory whenever that changes. A
// [Saver] writes them to segments. At the next start [Saved] gathers them, and [Log.Restore] appends them in the order of their
// times. They are history: a new reader gets neither them nor what their publishers said while this peer was off. Missing
// numbers become holes.
//
// The saved clocks go on by the wall clock, so a position outlives the stop of all peers. Where wall clocks differ about how
// long that lasted, a resumed reader gets more rather than less (jump.go). If messages may have ended with peers that have no
// disk, or with damaged records, every earlier reader is told of a gap (recall.go).
//
// # Invariants
//
//   - A reader gets each message once, and those of an origin in order.
//   - The pointers of an origin lead through its messages in the order of their numbers. They lie in the log in that order, too,
//     except for those that have filled a hole above other messages.
//   - A frame in the log is never changed, so that all links send the same bytes.
//   - The log never holds more than its limit, unless one chunk alone is larger.
package journal
