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
	"strings"
	"sync"
	"time"

	"hearsay/internal/lazy"
	"hearsay/internal/textfile"
	"hearsay/peer/internal/shell/disk"
)

// maxFileBytes is the maximum size of a resume file. It is more than the longest position.
const maxFileBytes = 64 << 10

// nextSuffix is appended to the resume file's name to get the name of the write-ahead file.
const nextSuffix = ".new"

// File is the [Store] for the flag --resume.
//
// Print writes the new position to a write-ahead file, FILE.new. It then writes the lines, and renames FILE.new to the resume
// file. A run that is killed in between leaves FILE.new behind. If the output is a regular file, its length tells the next run
// whether the lines were written.
//
// If the output is [io.Discard], as with --exec or behind a [Pipe], there are no lines to repair. Most
// calls of Print then only overwrite a slot in FILE.idle, and the resume file follows within seconds.
type File struct {
	// Log receives an error if the resume file no longer exists and cannot be written. Set it before the first Print.
	Log *slog.Logger

	path    string      // the resume file, with symbolic links resolved
	out     io.Writer   // receives the lines
	regular regularFile // out, if it is a regular file; else nil
	found   string      // the position at which the last run ended, possibly damaged; empty if there was none
	blank   bool        // the resume file exists, but is empty or has NUL bytes, as after a power cut
	synced  bool        // SyncEachWrite was called

	mu        sync.Mutex  // guards the files, and the fields of this group
	failed    bool        // the last write of a position failed, and that error has been logged
	stored    string      // the position in the resume file; empty if there is none
	idle      idleFile    // FILE.idle, which may hold a later position than stored
	printedAt time.Time   // when the position of a Print last went to the resume file
	refreshed time.Time   // when the resume file last got a position, other than the first of a reader
	timer     *time.Timer // nil unless a refresh is scheduled

	write func(name string, data []byte, mode fs.FileMode) error // writes FILE.new
}

// regularFile has the methods that a [File] needs to repair its output after a crash.
type regularFile interface {
	io.Seeker
	Stat() (fs.FileInfo, error)
	Truncate(size int64) error
}

// asRegular returns out if it is a regular file, and otherwise nil.
func asRegular(out io.Writer) regularFile {
	file, ok := out.(regularFile)
	if !ok {
		return nil
	}
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() {
		return nil
	}
	return file
}

// fileForm matches the content of a resume file: a position, which may be damaged, and optionally two lengths. See File.next.
var fileForm = lazy.Regexp(`^([\w-]*)( \d+ \d+)?\s*$`)

// OpenFile reads the resume file, if it exists. If the last run was killed during a Print, OpenFile first repairs the resume
// file and out.
func OpenFile(path string, out io.Writer) (*File, error) {
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real // so that a rename replaces the target, and not the link
	}
	f := &File{path: path, out: out, write: os.WriteFile, idle: idleFile{path: path + idleSuffix}}
	f.regular = asRegular(out)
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

// ReadFile returns the position in a resume file. It returns "" if the file is empty or contains
// NUL bytes, which is how a file can look after a power cut.
func ReadFile(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	var found []string
	if info.Size() <= maxFileBytes {
		text, err := textfile.Read(path)
		if err != nil {
			return "", err
		}
		written := strings.ReplaceAll(text, "\x00", "")
		found = fileForm().FindStringSubmatch(written)
		if found != nil && len(written) < len(text) {
			return "", nil
		}
	}
	if found == nil {
		return "", fmt.Errorf("%s holds something else, and would be overwritten", path)
	}
	return found[1], nil
}

// SyncEachWrite makes Print sync the position to disk. After a power cut, the resume file then has an earlier position instead
// of being empty.
func (f *File) SyncEachWrite() {
	f.synced = true
	f.write = WriteSynced
}

// Start implements [Store].
func (f *File) Start() (string, error) {
	if f.found == "" && !f.blank {
		return "", nil
	}
	return checked(f.found)
}

// Path implements [Store].
func (f *File) Path() string { return f.path }

// next returns the path of the write-ahead file, FILE.new. Print stores the new position there
// before it writes the lines. If the output is a regular file, FILE.new also has the output's
// length before and after those lines.
func (f *File) next() string { return f.path + nextSuffix }

// recover finishes or undoes an interrupted Print. If all lines were written, it commits the new position. If only some were, it
// removes them from the output, because they will be printed again.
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

// length returns the length of the output file.
func (f *File) length() int64 {
	n, _ := f.regular.Seek(0, io.SeekEnd) // seeking is harmless, because output is written at the end
	return n
}

// replace writes the lines, and replaces the resume file with one that has the position after them.
func (f *File) replace(lines []byte, position string) error {
	next := []byte(position)
	// If this call fails, the output may end anywhere between the old and the new position. Forget
	// both positions in memory until it succeeds. Close then writes nothing, and the next run can
	// repair the output from FILE.new.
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
		return f.writeUnlocked(lines)
	}
	f.failed = false
	if err := f.writeUnlocked(lines); err != nil {
		return errors.Join(err, f.recover()) // recover removes a partly written line
	}
	if err := disk.Rename(f.next(), f.path); err != nil {
		return SaveError(err)
	}
	f.stored = position
	f.retireIdle()
	return nil
}

// writeUnlocked releases f.mu while it writes the lines, so that Close does not wait for a terminal
// that is blocked. No refresh can begin meanwhile, because only a File without output schedules one.
func (f *File) writeUnlocked(lines []byte) error {
	if f.out == io.Discard {
		return nil
	}
	f.mu.Unlock()
	defer f.mu.Lock()
	return writeLines(f.out, lines)
}

// Show implements [Store].
func (f *File) Show(lines []byte) error { return writeLines(f.out, lines) }

// PrintedBefore always returns false, because OpenFile has already made the position and the output consistent.
func (*File) PrintedBefore([]byte, time.Time) bool { return false }

// isUnusable reports whether a failed write of the position can be ignored. That is so if the
// resume file does not exist, for example because its folder was removed, and the disk is not just
// full. The next run then finds no outdated position, so it cannot repeat lines.
func (f *File) isUnusable(writeErr error) bool {
	_, err := os.Stat(f.path)
	return err != nil && !disk.IsFull(writeErr)
}
