// Package valuefile saves the table of kept values in files of its own, DIR/values, so that values need no place in the log.
//
// It is pure: no clock, goroutines or locks, and it reaches files only through a [segment.Disk]. The files are segments, and
// each record is the message that set a value. A note has the table's floor.
//
// The log's files still acknowledge a write. These files take over before the log's are deleted, and have what no message
// brought. The start offers the table both. So a folder without them, as release 0.3.0 wrote it, needs no other conversion.
//
// # Parts
//
//	Feeder  a cursor in the table. It belongs to the event loop, and cuts batches of what has changed
//	Files   the saver of those batches. It belongs to the disk's goroutine, beside the log's saver
//
// The Files say what they want in a [Demand], and the Feeder answers with one [Batch] at a time.
//
// # Rules
//
// Changes are saved a minute after the first of them, or a second after one that no message brought. They are saved at once when a
// segment of the log waits for that, and when the peer stops. When the files have twice the table's size, are damaged, or lack a
// deletion that the table has forgotten, the whole table is written again, and the older files are deleted.
//
// # Invariants
//
//   - No segment of the log is deleted before each of its values, or a later one of the topic, is synced here.
//   - No file here is deleted before the whole table is synced in later ones.
//   - A table that does not change costs no write.
package valuefile
