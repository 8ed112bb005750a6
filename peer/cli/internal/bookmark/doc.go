// Package bookmark prints a reader's output, and stores the position behind it, so that the next run resumes there.
//
// A position is the reader's offset in the streams of all publishers, as text. Output and position are two writes, and a
// crash can come between them. Each [Store] closes that window in its own way. No store loses a line. If the output is a
// regular file, the next run looks at it and repeats nothing. A pipe or a terminal may get the last write again.
//
// # The stores
//
// [File] is the file of --resume. It logs ahead:
//
//  1. It writes FILE.new: the new position, and the length of the output before and after the lines.
//  2. It writes the lines.
//  3. It renames FILE.new to FILE.
//
// A run that finds FILE.new compares the lengths with the output. It completes the rename, or truncates a partial write.
// When the position cannot be stored, Print fails, since each further line would be repeated. The exception is a file
// that is gone, as with its folder: then the next run has no position from which to repeat.
//
// A position that has only passed over messages goes to FILE.idle, which costs the disk far less: see [Store.Pass].
//
// [Slots] is the file "stdout" of a data folder. It logs behind: first the lines, then a checkpoint in one of three
// preallocated slots, so it also works on a full disk. The live slot follows each write and survives a kill. The two synced
// slots alternate, once a second at most, so one survives a power cut. The next run hashes the lines of the output that
// follow the checkpoint, and [Store.PrintedBefore] reports them. When the position cannot be stored, printing goes on.
//
// [None] only prints.
//
// # What a run begins with
//
//	stored                          Start returns    the caller
//	nothing                         ""               begins as a first run
//	a position                      the position     resumes
//	zeros, an empty or torn file    an error         begins as a first run, and reports a gap
//
// # One writer
//
// [Claim] locks FILE.lock for the life of the process, and keeps a copy of any content that another program has left in
// the files that a run overwrites. The lock of the data folder covers [Slots].
//
// The package does not subscribe or format messages, and does not know what a position means.
package bookmark
