package bookmark

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"

	"hearsay/peer/internal/shell/disk"
)

const (
	// idleSuffix is appended to the resume file's name to get the name of the idleFile.
	idleSuffix = ".idle"
	// idleHeading is the first line of each slot of the idleFile.
	idleHeading = "# a later position than that of the resume file\n"
	// idleSlots is the number of slots in the idleFile. They are slotSize apart.
	idleSlots = 2
)

var errSlotTooSmall = errors.New("the position does not fit into a slot")

// hasIdleHeading looks at each slot, because a power cut can leave the first one unwritten.
func hasIdleHeading(data []byte) bool {
	for slot := range slices.Chunk(data, slotSize) {
		if bytes.HasPrefix(slot, []byte(idleHeading)) {
			return true
		}
	}
	return false
}

// idleFile is FILE.idle, next to the resume file FILE. It stores the position between two
// replacements of the resume file. A replacement commits the file system's journal, which writes
// about eight blocks. The idle file is overwritten in place, which writes one.
//
// The file has two slots. One keeps the position after the last handled message, while writes go
// to the other. So a torn write destroys only a position on which nothing relies yet.
//
// A slot's checksum also covers the position in the resume file, its base. So any change of the
// resume file invalidates the idle file.
type idleFile struct {
	path     string
	file     *os.File // nil until the first write after a replacement of the resume file
	position string   // a position after the one in the resume file; empty if there is none
	serial   uint64   // the serial number of the latest write
	next     int64    // the slot that the next write overwrites
	used     bool     // a slot may have a position
	listed   bool     // the folder was synced after file was opened
}

func encodeIdle(base, position string) []byte {
	return fmt.Appendf(nil, "%s%s %d\n", idleHeading, position, crc32.ChecksumIEEE([]byte(base+" "+position)))
}

// appendSerial appends the line that tells which of the two slots is newer.
func appendSerial(slot []byte, serial uint64) []byte {
	slot = fmt.Append(slot, serial)
	return fmt.Appendf(slot, " %d\n", crc32.ChecksumIEEE(slot))
}

// decodeIdle returns no position if the slot is torn, or was written for another base. The serial
// number is 0 if its line is torn or missing. Releases up to 0.11.0 wrote one slot, without that line.
func decodeIdle(slot []byte, base string) (position string, serial uint64) {
	word, _, _ := bytes.Cut(bytes.TrimPrefix(slot, []byte(idleHeading)), []byte(" "))
	position = string(word)
	record := encodeIdle(base, position)
	rest, ok := bytes.CutPrefix(slot, record)
	if !ok || base == "" {
		return "", 0
	}
	_, err := fmt.Sscan(string(rest), &serial)
	if err != nil || !bytes.HasPrefix(slot, appendSerial(record, serial)) {
		return position, 0
	}
	return position, serial
}

// load reads the newest position that was written for base, the position in the resume file.
func (f *idleFile) load(base string) {
	data, _ := os.ReadFile(f.path) // if this fails, the resume file's position is used
	for i, slot := range slices.Collect(slices.Chunk(data, slotSize)) {
		position, serial := decodeIdle(slot, base)
		isNewest := f.position == "" || serial > f.serial
		if position != "" && isNewest {
			f.position = position
			f.serial = serial
			f.next = int64(i+1) % idleSlots
		}
	}
	f.used = f.position != ""
	if !f.used && hasIdleHeading(data) {
		// A reader that starts over may reach the old base again, which would revive the slots.
		f.remove()
	}
}

func (f *idleFile) open() (err error) {
	if f.file == nil {
		f.listed = false
		f.file, err = os.OpenFile(f.path, os.O_WRONLY|os.O_CREATE, 0o644)
	}
	return err
}

// write stores a position that survives a kill of the process. The next write overwrites it,
// unless keep is called first.
func (f *idleFile) write(base, position string) error {
	f.serial++
	slot := appendSerial(encodeIdle(base, position), f.serial)
	if len(slot) > slotSize {
		return errSlotTooSmall
	}
	if err := f.open(); err != nil {
		return err
	}
	f.used = true
	if _, err := f.file.WriteAt(slot, f.next*slotSize); err != nil {
		return err
	}
	f.position = position
	return nil
}

// keep directs further writes to the other slot.
func (f *idleFile) keep() { f.next = (f.next + 1) % idleSlots }

// sync makes the last write survive a power cut. That also needs the directory entries of the idle
// file and of its base.
func (f *idleFile) sync() error {
	err := disk.SyncData(f.file)
	if err == nil && !f.listed {
		err = disk.SyncFolder(filepath.Dir(f.path))
		f.listed = err == nil
	}
	return err
}

// erase invalidates the slots after the resume file was replaced. They would otherwise apply again
// if a user restored a copy of the old resume file. It closes the file, so that the next write
// creates it again if a user has removed it.
func (f *idleFile) erase() {
	if f.overwriteSlots() != nil {
		f.remove()
	}
	f.close()
	f.used = false
	f.next = 0
}

// overwriteSlots leaves the blocks allocated, because freeing them would commit the journal again.
func (f *idleFile) overwriteSlots() error {
	if err := f.open(); err != nil {
		return err
	}
	info, err := f.file.Stat()
	for slot := int64(0); err == nil && slot < idleSlots && slot*slotSize < info.Size(); slot++ {
		_, err = f.file.WriteAt([]byte(idleHeading+"none\n"), slot*slotSize)
	}
	return err
}

func (f *idleFile) close() {
	if f.file != nil {
		_ = f.file.Close() // the error of each write was already checked
		f.file = nil
	}
}

func (f *idleFile) remove() {
	f.close()
	_ = os.Remove(f.path) // a leftover file applies only to its own base
}
