package cli

import (
	"bytes"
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
	"hearsay/peer/node"
)

// resumeMost is the longest resume file: more than the longest position.
const resumeMost = 64 << 10

// nextSuffix makes the name of the second file from that of the resume file.
const nextSuffix = ".new"

// resumeFile keeps the position of standard output for the next run. Nil is none.
//
// The position is written to a second file before the lines are, and that file takes the place of the first one after
// them. So a run that was killed in between has left the second file. Then the length of standard output shows whether
// the lines are there, if it is a regular file.
type resumeFile struct {
	path   string
	out    *os.File // standard output, if it is a regular file
	found  string   // where the last run ended; empty if there was none
	blank  bool     // the file is empty or has zeros, as after a power cut
	log    *slog.Logger
	write  func(name string, data []byte, mode fs.FileMode) error
	failed bool // it could not be written, and the log says so
}

// resumeForm is how the file looks: a position, damaged or not, and perhaps two numbers: see next.
var resumeForm = regexp.MustCompile(`^([\w-]*)( \d+ \d+)?\s*$`)

// openResume reads the file, if there is one. Standard output is out.
func openResume(path string, out io.Writer) (*resumeFile, error) {
	if path == "" {
		return nil, nil
	}
	if real, err := filepath.EvalSymlinks(path); err == nil {
		path = real // the file is replaced, and not the link
	}
	f := &resumeFile{path: path, write: os.WriteFile}
	if file, ok := out.(*os.File); ok {
		if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
			f.out = file
		}
	}
	err := f.recover()
	if err == nil {
		f.found, err = readPosition(path)
		f.blank = err == nil && f.found == ""
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, flagError("resume", err)
	}
	return f, nil
}

// readPosition returns the position in a file. It is empty if the file is, or has blocks that were never written.
func readPosition(path string) (string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() {
		return "", fmt.Errorf("%s is not a regular file", path)
	}
	var found [][]byte
	if info.Size() <= resumeMost {
		data, err := os.ReadFile(path)
		if err != nil {
			return "", err
		}
		written := bytes.ReplaceAll(data, []byte{0}, nil)
		found = resumeForm.FindSubmatch(written)
		if found != nil && len(written) < len(data) {
			return "", nil
		}
	}
	if found == nil {
		return "", fmt.Errorf("%s holds something else, and would be written over", path)
	}
	return string(found[1]), nil
}

// subscribe begins where the last run ended. Without a file that is now, or the oldest message if history is wanted. With a
// damaged file it is the same, after a gap.
func (f *resumeFile) subscribe(n *node.Node, history bool, log *slog.Logger) *node.Subscription {
	if f == nil {
		return n.Subscribe()
	}
	f.log = log
	if f.found == "" && !f.blank {
		return n.Subscribe()
	}
	sub, err := n.Resume(f.found)
	if err != nil {
		log.Error("the resume file is damaged: what was said since the last run may not be printed", "file", f.path, "err", err)
		return n.SubscribeWith(node.SubscribeOptions{History: history, Gap: true})
	}
	return sub
}

// next is the second file: a position and, if standard output is a regular file, its length before and after the lines.
func (f *resumeFile) next() string { return f.path + nextSuffix }

// recover finds out whether a run that was killed had written its last lines. If it had written a part of them, that is
// removed, since they come again.
func (f *resumeFile) recover() error {
	data, _ := os.ReadFile(f.next())
	var position string
	var before, after int64
	if n, _ := fmt.Sscan(string(data), &position, &before, &after); f.out == nil || n < 3 || !bytes.HasSuffix(data, []byte("\n")) {
		return nil
	}
	switch length := f.length(); {
	case length == after:
		return os.Rename(f.next(), f.path)
	case before < length && length < after:
		return f.out.Truncate(before)
	}
	return nil
}

// length is that of standard output.
func (f *resumeFile) length() int64 {
	n, _ := f.out.Seek(0, io.SeekEnd) // where it writes anyway
	return n
}

// print writes lines to out, and the position behind them to the file. After an error nothing more may be printed, or the
// next run would print it again.
func (f *resumeFile) print(out io.Writer, lines []byte, sub interface{ Position() string }) error {
	if f == nil {
		return writeLines(out, lines)
	}
	next := []byte(sub.Position())
	if f.out != nil {
		before := f.length()
		next = fmt.Appendf(next, " %d %d", before, before+int64(len(lines)))
	}
	if err := f.write(f.next(), append(next, '\n'), 0o644); err != nil {
		if !f.isUnusable(err) {
			return cannotSave(err)
		}
		if !f.failed {
			f.log.Error("the resume file cannot be written: the next run will not know where this one ended", "err", err)
		}
		f.failed = true
		return writeLines(out, lines)
	}
	f.failed = false
	if err := writeLines(out, lines); err != nil {
		return errors.Join(err, f.recover()) // it leaves no half line
	}
	if err := os.Rename(f.next(), f.path); err != nil {
		return cannotSave(err)
	}
	return nil
}

// printedBefore is never so: recover has settled what the last run printed.
func (*resumeFile) printedBefore([]byte, time.Time) bool { return false }

// isUnusable reports whether the file is not there and cannot be written, as when its folder was removed. Then there is no
// position from which the next run would repeat lines.
func (f *resumeFile) isUnusable(writeErr error) bool {
	_, err := os.Stat(f.path)
	return err != nil && !disk.IsFull(writeErr)
}

func cannotSave(err error) error {
	return fmt.Errorf("the resume file cannot be written, so nothing more is printed; mend that and start again, and the peer goes on where it stopped: %w", err)
}

func writeLines(out io.Writer, lines []byte) error {
	if _, err := out.Write(lines); err != nil {
		return fmt.Errorf("standard output: %w", err)
	}
	return nil
}
