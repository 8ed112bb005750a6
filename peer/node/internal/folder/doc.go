// Package folder is the loop's side of a node's data folder. It restores the core, hands the writer what is new, and reads pages back.
// Package disk has the goroutines that touch the files, segment their format, and outbox what is saved when.
//
// # Terms
//
//	writer    the goroutine that appends to the files and syncs them
//	fetcher   the goroutines that read pages of the files, for readers and neighbors that are behind
//	catalog   which segments the files have. The log learns from it what it may drop from memory
//	brake     makes links wait with large reads while the writer is far behind
//
// # Parts
//
// A [Folder] goes through these stages, each in a file. A nil Folder is that of a node without one: its methods do nothing.
//
//	restore.go   Open locks and reads the folder before there is a core. Restore puts its contents into the core
//	save.go      Start runs the writer. Save feeds it in each turn, and Sync waits for it
//	pages.go     TakeStored gives the core what has come from the files, and Fetch asks for more
//	values.go    the same for the files of kept values, which follow the table lazily
//
// Methods run on the loop, unless they say otherwise or take a context.
//
// # Invariants
//
//   - The loop never waits for the disk.
//   - After the loop's end, the writer saves and syncs what is left. Only then is the folder unlocked.
//   - Pages can still be read after that, so that a reader gets its whole backlog.
package folder
