package consumer

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/internal/shell/disk"
)

const (
	// attemptsSuffix is appended to the resume file's name to get the name of the file that counts
	// the runs of --exec for each message.
	attemptsSuffix = ".attempts"
	// attemptsHeading is the first line of the attempts file.
	attemptsHeading = "# attempts of peer listen\n"
	// attemptsBytes is the size of FILE.attempts. It is one disk sector, so that overwriting the
	// file in place is atomic.
	attemptsBytes = 512
)

// AttemptsFile describes FILE.attempts, next to the resume file FILE. In it, `listen --exec` counts
// how often it has run its command for each unfinished message.
var AttemptsFile = bookmark.Sidecar{Suffix: attemptsSuffix, IsOurs: hasAttemptsHeading}

func hasAttemptsHeading(data []byte) bool { return bytes.HasPrefix(data, []byte(attemptsHeading)) }

// tally counts how often the --exec command was run for the message with this id.
type tally struct {
	id      string
	count   int  // the number of attempts that have started
	running bool // the last attempt has not ended; if loaded from the file, the reader died during it
	group   int  // the last attempt's process group; 0 if it is known to have ended
}

// attempts counts the runs of the --exec command for each unfinished message, and keeps the counts
// across restarts in FILE.attempts. The most recent message comes first. There is usually only one,
// but a different message may arrive first after a restart. If the file is full, the oldest entries
// are dropped, and their messages count from 1 again.
//
// Each line of the file has the fields of one tally: id, count, running and group. The rest of the
// file is padded with newlines.
type attempts struct {
	list []tally
	file *os.File // nil without a resume file
}

// openAttempts loads the counts of an earlier run. The argument resume is the path of the resume file, or empty.
func openAttempts(resume string, log *slog.Logger) (*attempts, error) {
	a := &attempts{}
	if resume == "" {
		return a, nil
	}
	path := resume + attemptsSuffix
	data, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, &bookmark.PathError{Err: err}
	}
	if hasAttemptsHeading(data) && !a.load(string(data[len(attemptsHeading):])) {
		log.Warn("the file of attempts is damaged, so a message may count from 1 again", "file", path)
	}
	// If the file belongs to another user, for example after a run with sudo, delete it and create
	// it again. The resume file needs no such step, because each write replaces it.
	a.file, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o644)
	if errors.Is(err, fs.ErrPermission) && os.Remove(path) == nil {
		a.file, err = os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o644)
	}
	if err != nil {
		return nil, bookmark.SaveError(err)
	}
	if err := errors.Join(a.write(), a.file.Truncate(attemptsBytes)); err != nil {
		a.close()
		return nil, bookmark.SaveError(err)
	}
	_ = disk.SyncFolder(filepath.Dir(path)) // otherwise a power cut could lose the new file
	return a, nil
}

// load parses the tallies, and reports whether all lines were valid.
func (a *attempts) load(lines string) (whole bool) {
	whole = true
	for line := range strings.Lines(strings.TrimRight(lines, "\n")) {
		var t tally
		_, err := fmt.Sscan(line, &t.id, &t.count, &t.running, &t.group)
		if err != nil || t.count < 0 || t.group < 0 || t.group == 1 { // kill(-1) would signal all processes
			whole = false
			continue
		}
		a.list = append(a.list, t)
	}
	return whole
}

// of returns the tally of a message. Its count is 0 if the message has had no attempt.
func (a *attempts) of(id string) tally {
	if i := slices.IndexFunc(a.list, func(t tally) bool { return t.id == id }); i >= 0 {
		return a.list[i]
	}
	return tally{id: id}
}

// set stores a tally. The tally survives a kill of the process. After sync, it also survives a power cut.
func (a *attempts) set(t tally) error {
	a.list = slices.DeleteFunc(a.list, func(old tally) bool { return old.id == t.id })
	if t.count > 0 {
		a.list = slices.Insert(a.list, 0, t)
	}
	if err := a.write(); err != nil {
		return bookmark.SaveError(err)
	}
	return nil
}

// forget drops the tally of a finished message.
func (a *attempts) forget(id string) error {
	if a.of(id).count == 0 {
		return nil
	}
	return a.set(tally{id: id})
}

func (a *attempts) write() error {
	data := []byte(attemptsHeading)
	for i, t := range a.list {
		line := fmt.Sprintln(t.id, t.count, t.running, t.group)
		if len(data)+len(line) > attemptsBytes {
			a.list = a.list[:i]
			break
		}
		data = append(data, line...)
	}
	if a.file == nil {
		return nil
	}
	data = append(data, bytes.Repeat([]byte("\n"), attemptsBytes-len(data))...)
	_, err := a.file.WriteAt(data, 0)
	return err
}

func (a *attempts) sync() error {
	if a.file == nil {
		return nil
	}
	if err := disk.SyncData(a.file); err != nil {
		return bookmark.SaveError(err)
	}
	return nil
}

func (a *attempts) close() {
	if a.file != nil {
		_ = a.file.Close() // the error of each write was already checked
	}
}
