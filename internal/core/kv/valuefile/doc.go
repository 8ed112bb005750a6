// Package valuefile saves the table of kept values in its own files under DIR/values, so that values need not stay in the log.
//
// The package is pure: it uses no clock, goroutines or locks, and it accesses files only through a [segment.Disk]. The files
// are segments. Each record is the message that set a value. A note record stores the table's floor, the version up to which
// deletions are forgotten.
//
// A write is still acknowledged when the log's files have it. The value files save each value before the log's files are
// deleted. They also save the values that did not arrive as messages. At startup, the table is loaded from both sets of files.
// So a folder from release 0.3.0, which has no value files, needs no migration.
//
// # Parts
//
//	Feeder  a cursor in the table. It runs on the event loop, and collects the changes into batches
//	Files   writes the batches. It runs on the disk goroutine, like the log's saver
//
// Files describes its needs in a [Demand], and the Feeder responds with one [Batch] at a time. A pass is a series of batches
// that brings the files up to date.
//
// # Rules
//
// Changes are saved one minute after the first unsaved change, or one second after a change that did not arrive as a message.
// They are saved immediately when a log segment cannot be deleted until then, and when the peer stops.
//
// The whole table is rewritten, and the older files are deleted, in three cases: the files have grown to twice the table's
// size, they are damaged, or they lack a deletion that the table has forgotten.
//
// # Invariants
//
//   - A log segment is deleted only after each of its values, or a later value of the same topic, is synced to the value files.
//   - A value file is deleted only after the whole table is synced to later files.
//   - While the table does not change, nothing is written.
package valuefile
