// Package bookmark prints a reader's output and stores the reader's position, so that the next run resumes after the last
// printed message.
//
// A position is the reader's offset in the streams of all publishers, encoded as text. The output and the position are written
// separately, so a crash can happen between the two writes. Each [Store] handles that case in its own way. No store loses a
// line. If the output is a regular file, the next run inspects that file and repeats nothing. A pipe or a terminal may get the
// last write again.
//
// # The stores
//
// [File] stores the position in the file named by --resume. It uses a write-ahead log:
//
//  1. It writes FILE.new, with the new position and the length of the output before and after the lines.
//  2. It writes the lines.
//  3. It renames FILE.new to FILE.
//
// A run that finds FILE.new compares those lengths with the length of the output. It then completes the rename, or truncates a
// partial write. If the position cannot be stored, Print fails, because the next run would repeat every further line. The
// exception is a resume file that no longer exists, for example because its folder was removed. The next run then has no
// position from which to repeat lines, so printing continues.
//
// A position without lines is overwritten in place in FILE.idle, which causes far fewer disk writes. That is the case for
// skipped messages (see [Store.Pass]), with --exec, and behind a [Pipe]. The intervals at which FILE follows are in refresh.go.
//
// [Slots] stores the position in the file "stdout" of a data folder. It writes the lines first, and then a checkpoint in one of
// three slots. The slots are preallocated, so this also works on a full disk. The live slot is updated after each write, and
// survives a kill of the process. The other two slots are synced alternately, at most once a second, so one of them survives a
// power cut. The next run hashes the output lines that follow the checkpoint, and [Store.PrintedBefore] recognizes them. If the
// position cannot be stored, printing continues.
//
// [Pipe] prints to a pipe, and passes a position to another store when the lines before it have been read. If the process is
// killed, the lines that were read since the last check are printed again.
//
// [None] only prints, and stores no position.
//
// # How a run starts
//
//	stored                          Start returns    the caller
//	nothing                         ""               begins as a first run
//	a position                      the position     resumes
//	zeros, an empty or torn file    an error         begins as a first run, and reports a gap
//
// # One writer
//
// [Claim] locks FILE.lock for the life of the process. If a file that the run will overwrite has content from another program,
// Claim makes a backup copy of it. [Slots] needs no lock of its own, because the data folder is locked.
//
// The package does not subscribe to messages or format them, and it does not interpret positions.
package bookmark
