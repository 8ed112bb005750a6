package bookmark

import (
	"bytes"
	"fmt"
	"hash/crc32"
	"os"
	"time"
)

const (
	// idleSuffix is appended to the resume file's name to get the name of the idleFile.
	idleSuffix = ".idle"
	// idleHeading is the first line of the idleFile.
	idleHeading = "# a later position than that of the resume file\n"
	// refreshEvery is how often a position that normally goes only to FILE.idle is written to the
	// resume file itself. That keeps the resume file fairly current for users who copy it without
	// FILE.idle.
	refreshEvery = time.Hour
)

func hasIdleHeading(data []byte) bool { return bytes.HasPrefix(data, []byte(idleHeading)) }

// idleFile is FILE.idle, next to the resume file FILE. It stores the position when that has
// advanced only past messages that the subscriber does not print. On a quiet topic in a busy mesh,
// that can happen several times a second.
//
// Replacing the resume file each time would wear out flash storage faster than the message log
// does. The idle file is overwritten in place and never synced, so the kernel writes it to disk
// about twice a minute. It is correct after a kill of the process. After a power cut it may be old
// or torn, and the subscriber then skips the same messages again.
//
// The idle file's checksum also covers the position in the resume file. So any change of the resume
// file invalidates the idle file.
type idleFile struct {
	path     string
	file     *os.File // nil until the first write
	position string   // a position after the one in the resume file; empty if there is none
}

func encodeIdle(base, position string) []byte {
	return fmt.Appendf(nil, "%s%s %d\n", idleHeading, position, crc32.ChecksumIEEE([]byte(base+" "+position)))
}

// load reads the position from the idle file. base is the position in the resume file. If the idle
// file was written for another base, it is outdated, and load ignores it.
func (f *idleFile) load(base string) {
	data, _ := os.ReadFile(f.path) // if this fails, the resume file's position is used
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

// close closes the idle file. It also removes the file if obsolete is true, which means that the resume file has the latest
// position.
func (f *idleFile) close(obsolete bool) {
	if f.file != nil {
		_ = f.file.Close() // the error of each write was already checked
		f.file = nil
	}
	if obsolete {
		_ = os.Remove(f.path) // a leftover file is harmless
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

// Close writes the latest position to the resume file, and removes the idle file.
func (f *File) Close() {
	if f.idle.position != "" {
		// If this fails, the next run finds the position in the idle file.
		_ = f.Print(nil, Progress{At: f.idle.position})
	}
	f.idle.close(f.stored != "")
}
