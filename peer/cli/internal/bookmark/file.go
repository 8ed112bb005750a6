package bookmark

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"time"

	"hearsay/peer/internal/disk"
)

// maxFileBytes is the longest resume file: more than the longest position.
const maxFileBytes = 64 << 10

// nextSuffix makes the name of the second file from that of the resume file.
const nextSuffix = ".new"

// File is the [Store] of --resume.
//
// The position is written to a second file before the lines are, and that file takes the place of the first one after
// them. So a run that was killed in between has left the second file. Then the length of the output shows whether
// the lines are there, if it is a regular file.
type File struct {
	// Log is told when the file is gone and cannot be written. Set it before the first Print.
	Log *slog.Logger

	path    string      // with links resolved
	out     io.Writer   // gets the lines
	regular regularFile // out, if it is a regular file; else nil
	found   string      // the position at which the last run ended, perhaps damaged; empty if there was none
	blank   bool        // the file is empty or has zeros, as after a power cut
	failed  bool        // the last write of a position failed, and the log says so

	stored    string    // the position in the file; empty if there is none
	idle      idleFile  // has a later one, perhaps
	refreshed time.Time // when Pass last wrote the resume file

	write func(name string, data []byte, mode fs.FileMode) error // writes the second file
}

// regularFile is what a [File] needs of its output to repair it.
type regularFile interface {
	io.Seeker
	Stat() (fs.FileInfo, error)
	Truncate(size int64) error
}

// fileForm is how the file looks: a position, damaged or not, and perhaps two numbers: see next.
var fileForm = regexp.MustCompile(`^([\w-]*)( \d+ \d+)?\s*$`)

// OpenFile reads the file, if there is one, and repairs what a killed run has left of it and of out.
func OpenFile(path string, out io.Writer) (*File, error) {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real // the file is replaced, and not the link
	}
	f := &File{path: path, out: out, write: os.WriteFile, idle: idleFile{path: path + idleSuffix}}
	if file, ok := out.(regularFile); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			f.regular = file
		}
	}
	err := f.recover()
	if err == nil {
		f.found, err = ReadFile(path)
		f.blank = err == nil && f.found == ""
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, &PathError{err}
	}
	f.stored = f.found
	f.idle.load(f.stored)
	f.found = cmp.Or(f.idle.position, f.stored)
	return f, nil
}

// ReadFile returns the position in a file. It is empty if the file is, or has blocks that were never written.
func ReadFile(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	var found [][]byte
	if info.Size() <= maxFileBytes {
		data, err := os.ReadFile(path)
		if err != nil {
			return "", err
		}
		written := bytes.ReplaceAll(data, []byte{0}, nil)
		found = fileForm.FindSubmatch(written)
		if found != nil && len(written) < len(data) {
			return "", nil
		}
	}
	if found == nil {
		return "", fmt.Errorf("%s holds something else, and would be written over", path)
	}
	return string(found[1]), nil
}

// SyncEachWrite has Print wait for the disk. So a power cut leaves an earlier position, and not an empty file.
func (f *File) SyncEachWrite() { f.write = WriteSynced }

// Start implements [Store].
func (f *File) Start() (string, error) {
	if f.found == "" && !f.blank {
		return "", nil
	}
	return checked(f.found)
}

// Path implements [Store].
func (f *File) Path() string { return f.path }

// next is the second file: a position and, if standard output is a regular file, its length before and after the lines.
func (f *File) next() string { return f.path + nextSuffix }

// recover finds out whether a run that was killed had written its last lines. If it had written a part of them, that is
// removed, since they come again.
func (f *File) recover() error {
	data, _ := os.ReadFile(f.next())
	var position string
	var before, after int64
	fields, _ := fmt.Sscan(string(data), &position, &before, &after)
	if f.regular == nil || fields < 3 || !bytes.HasSuffix(data, []byte("\n")) {
		return nil
	}
	switch length := f.length(); {
	case length == after:
		return disk.Rename(f.next(), f.path)
	case before < length && length < after:
		return f.regular.Truncate(before)
	}
	return nil
}

// length is that of standard output.
func (f *File) length() int64 {
	n, _ := f.regular.Seek(0, io.SeekEnd) // where it writes anyway
	return n
}

// Print implements [Store].
func (f *File) Print(lines []byte, behind Cursor) error {
	position := behind.Position()
	next := []byte(position)
	// After a failure the output may be anywhere between two positions, and Close must leave that to the next run.
	f.stored = ""
	f.idle.position = ""
	if f.regular != nil {
		before := f.length()
		next = fmt.Appendf(next, " %d %d", before, before+int64(len(lines)))
	}
	if err := f.write(f.next(), append(next, '\n'), 0o644); err != nil {
		if !f.isUnusable(err) {
			return SaveError(err)
		}
		if !f.failed {
			f.Log.Error("the resume file cannot be written: the next run will not know where this one ended", "err", err)
		}
		f.failed = true
		return writeLines(f.out, lines)
	}
	f.failed = false
	if err := writeLines(f.out, lines); err != nil {
		return errors.Join(err, f.recover()) // it leaves no half line
	}
	if err := disk.Rename(f.next(), f.path); err != nil {
		return SaveError(err)
	}
	f.stored = position
	return nil
}

// Show implements [Store].
func (f *File) Show(lines []byte) error { return writeLines(f.out, lines) }

// PrintedBefore is never so: recover has settled what the last run printed.
func (*File) PrintedBefore([]byte, time.Time) bool { return false }

// isUnusable reports whether the file is not there and cannot be written, as when its folder was removed. Then there is no
// position from which the next run would repeat lines.
func (f *File) isUnusable(writeErr error) bool {
	_, err := os.Stat(f.path)
	return err != nil && !disk.IsFull(writeErr)
}
