// Package folder connects a node's event loop to its data folder. It restores the protocol state (the core) at startup, passes
// new records to the writer, and reads saved messages back in pages.
//
// Package disk has the goroutines that access the files. Package segment defines the file format. Package outbox decides what is
// saved, and when.
//
// # Terms
//
//	turn      One iteration of the event loop.
//	writer    The goroutine that appends to the files and syncs them.
//	fetcher   The goroutines that read pages of messages from the files, for readers and neighbors that are behind.
//	catalog   The list of the saved messages. The log uses it to decide what it may drop from memory.
//	brake     Backpressure on the links. They wait before large reads while the writer is far behind.
//
// # Parts
//
// Each stage in the life of a [Folder] has its own file. A node without a data folder has a nil *Folder, whose methods do
// nothing. The exceptions are Sync and AddEarlier, which need a folder.
//
//	restore.go   Open locks and reads the folder before the core exists. Restore loads the folder's contents into the core.
//	save.go      Start runs the writer. Save passes new records to the writer in each turn. Sync waits for the writer.
//	pages.go     Fetch starts the disk reads that the core has requested. TakeStored passes the results to the core.
//	values.go    Restores and saves the files of kept values. Changes of the table of values are saved with a delay.
//
// Methods must be called on the event loop, unless their comment says otherwise or they take a context.
//
// # Invariants
//
//   - The event loop never waits for the disk.
//   - After the event loop has ended, the writer saves and syncs the remaining records. Only then is the folder unlocked.
//   - Pages can still be read after the folder is unlocked, so that a reader gets its whole backlog.
package folder
