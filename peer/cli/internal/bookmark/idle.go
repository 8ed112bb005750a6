package bookmark

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"os"
	"time"
)

const (
	// idleSuffix makes the name of the file for positions without output from that of the resume file.
	idleSuffix = ".idle"
	// idleHeading is that file's first line.
	idleHeading = "# a later position than that of the resume file\n"
	// refreshEvery is how often such a position also goes into the resume file, for whoever copies only that.
	refreshEvery = time.Hour
)

func hasIdleHeading(data []byte) bool { return bytes.HasPrefix(data, []byte(idleHeading)) }

// idleFile holds a position that has only passed over messages, as that of a rare topic does several times a second.
//
// To replace the resume file each time wears flash more than the log does. This file is overwritten in place and never synced,
// so the kernel writes it about twice a minute. It is right after a kill. After a power cut it may be old or torn, and then the
// reader passes over the same messages again.
//
// Its checksum also covers the position in the resume file, so it no longer counts once that has changed.
type idleFile struct {
	path     string
	file     *os.File // nil until the first write
	position string   // later than that of the resume file; empty if there is none
}

func encodeIdle(base, position string) []byte {
	return fmt.Appendf(nil, "%s%s %d\n", idleHeading, position, crc32.ChecksumIEEE([]byte(base+" "+position)))
}

// load reads the position that follows base.
func (f *idleFile) load(base string) {
	data, _ := os.ReadFile(f.path) // without it the resume file counts
	position, _, _ := bytes.Cut(bytes.TrimPrefix(data, []byte(idleHeading)), []byte(" "))
	if base != "" && bytes.HasPrefix(data, encodeIdle(base, string(position))) {
		f.position = string(position)
	}
}

func (f *idleFile) write(base, position string) (err error) {
	if f.file == nil {
		if f.file, err = os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644); err != nil {
			return err
		}
	}
	if _, err := f.file.WriteAt(encodeIdle(base, position), 0); err != nil {
		return err
	}
	f.position = position
	return nil
}

// close removes the file if it is obsolete, which it is when the resume file has the last position.
func (f *idleFile) close(obsolete bool) {
	if f.file != nil {
		_ = f.file.Close() // each write was checked
		f.file = nil
	}
	if obsolete {
		_ = os.Remove(f.path) // one that stays does not count
	}
}

// Pass implements [Store].
func (f *File) Pass(behind Cursor) error {
	if f.stored == "" {
		return f.Print(nil, behind)
	}
	if time.Since(f.refreshed) < refreshEvery && f.idle.write(f.stored, behind.Position()) == nil {
		return nil
	}
	f.refreshed = time.Now()
	return f.Print(nil, behind)
}

// Close leaves the last position in the resume file.
func (f *File) Close() {
	if f.idle.position != "" {
		_ = f.Print(nil, storedPosition(f.idle.position)) // otherwise the next run finds it where it is
	}
	f.idle.close(f.stored != "")
}

// storedPosition is a cursor that stands still.
type storedPosition string

func (p storedPosition) Position() string { return string(p) }
