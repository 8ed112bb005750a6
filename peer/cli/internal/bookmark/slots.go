package bookmark

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"hearsay/peer/internal/shell/disk"
)

// A peer with a data folder saves how far it has printed in the file slotsName. The file has three
// fixed-size slots for that position. They are overwritten in place, so saving works on a full
// disk.
//
// Slot 2, the live slot, is written after each batch of lines and is not synced. It is correct
// after a kill of the process. Slots 0 and 1 are written alternately, at most once a second, after
// the lines are synced. At least one of them is intact after a power cut.
const (
	slotsName = "stdout"
	slotSize  = 16 << 10 // more than the longest position
	liveSlot  = 2
	slotCount = 3

	syncEvery = time.Second
)

// checkpoint records how far the peer has printed. Each of the three slots in the position file
// holds one.
type checkpoint struct {
	serial   uint64    // increases with each checkpoint; 0 means that the slot is empty or damaged
	position string    // the reader's position
	end      outputEnd // the end of the output after all lines before position were written
}

func (c checkpoint) encode() []byte {
	text := fmt.Appendf(nil, "%d %s %d %d", c.serial, c.position, c.end.length, c.end.checksum)
	return fmt.Appendf(text, " %d\n", crc32.ChecksumIEEE(text))
}

// decodeCheckpoint returns the zero checkpoint for a slot that is empty or damaged.
func decodeCheckpoint(slot []byte) checkpoint {
	var c checkpoint
	line, _, _ := strings.Cut(string(slot), "\n")
	_, err := fmt.Sscan(line, &c.serial, &c.position, &c.end.length, &c.end.checksum)
	if err != nil || !bytes.HasPrefix(slot, c.encode()) {
		return checkpoint{}
	}
	return c
}

// Slots is the [Store] for a peer with a data folder. The lock on the data folder protects its file.
type Slots struct {
	// SyncEvery is the interval between syncs, if it is longer than a second. Set it before the first Print.
	SyncEvery time.Duration

	path    string
	out     io.Writer   // receives the lines
	output  *outputFile // out, if it is a regular file; else nil
	log     *slog.Logger
	found   checkpoint // the checkpoint at which the last run ended
	damaged bool       // the file is unreadable, or has content but no intact slot

	syncing      sync.Mutex // held for the duration of a sync; guards the next three fields
	synced       uint64     // the serial number in the newer synced slot
	nextSlot     int64      // the older synced slot, which the next sync overwrites
	folderSynced bool       // the file's directory entry has been synced

	mu     sync.Mutex  // guards the remaining fields
	file   *os.File    // nil until the first successful open
	live   checkpoint  // the latest checkpoint
	timer  *time.Timer // nil unless a sync is scheduled
	failed bool        // a write or sync has failed, and that error has been logged
}

// OpenSlots reads the checkpoint at which the last run ended. asJSON means that each line of out is a JSON object whose first
// field is the message ID.
func OpenSlots(folder string, out io.Writer, asJSON bool, log *slog.Logger) *Slots {
	s := &Slots{path: filepath.Join(folder, slotsName), out: out, output: openOutputFile(out, asJSON), log: log}
	data := make([]byte, slotCount*slotSize)
	file, err := os.Open(s.path)
	if err == nil {
		_, err = file.ReadAt(data, 0)
		_ = file.Close() // the file was only read
	}
	unreadable := err != nil && err != io.EOF && !errors.Is(err, fs.ErrNotExist)
	safe := decodeCheckpoint(data[:slotSize])
	s.nextSlot = 1
	if other := decodeCheckpoint(data[slotSize : 2*slotSize]); other.serial > safe.serial {
		safe = other
		s.nextSlot = 0
	}
	s.found = safe
	if live := decodeCheckpoint(data[liveSlot*slotSize:]); live.serial > safe.serial {
		s.found = live
	}
	s.live.serial = s.found.serial
	s.damaged = s.found.serial == 0 && (unreadable || len(bytes.Trim(data, "\x00")) > 0)
	if !s.output.reaches(s.found.end) && safe.serial > 0 && s.output.reaches(safe.end) {
		// A power cut lost the last lines of the output, so fall back to the synced checkpoint.
		s.found = safe
	}
	if s.found.serial > 0 {
		s.output.readBeyond(s.found.end)
	}
	return s
}

// Start implements [Store].
func (s *Slots) Start() (string, error) {
	if s.found.serial == 0 && !s.damaged {
		return "", nil
	}
	return checked(s.found.position)
}

// Path implements [Store].
func (s *Slots) Path() string { return s.path }

// PrintedBefore implements [Store].
func (s *Slots) PrintedBefore(line []byte, published time.Time) bool {
	return s.output.takeLine(line, published)
}

// Print writes lines, and then stores the position that follows them. If lines is nil, as at startup and shutdown, Print also
// syncs.
func (s *Slots) Print(lines []byte, behind Cursor) error {
	if err := writeLines(s.out, lines); err != nil {
		s.sync()
		return err
	}
	s.note(behind.Position(), s.output.end())
	if lines == nil {
		s.sync()
	}
	return nil
}

// Show implements [Store]. It prints lines that do not advance the position, such as transient
// messages. If the output is a regular file, Show also records the file's new end. Otherwise the
// next run would find these lines after the checkpoint, and could suppress an ordinary message with
// the same text as already printed.
func (s *Slots) Show(lines []byte) error {
	if err := writeLines(s.out, lines); err != nil || s.output == nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteLive(s.live.position, s.output.end())
	return nil
}

// Pass implements [Store].
func (s *Slots) Pass(behind Cursor) error {
	s.note(behind.Position(), s.output.end())
	return nil
}

func (s *Slots) note(position string, end outputEnd) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.noteLive(position, end)
	if s.timer == nil {
		s.timer = time.AfterFunc(max(syncEvery, s.SyncEvery), s.sync)
	}
}

// noteLive writes a new checkpoint to the slot that is updated after every batch and never synced.
// The caller must hold s.mu.
func (s *Slots) noteLive(position string, end outputEnd) {
	s.live = checkpoint{s.live.serial + 1, position, end}
	if err := s.write(liveSlot, s.live); err != nil {
		s.logFailure(err)
	}
}

// write stores c in a slot. On first use it opens the file, and preallocates all slots.
func (s *Slots) write(slot int64, c checkpoint) error {
	if s.file == nil {
		file, err := os.OpenFile(s.path, os.O_RDWR|os.O_CREATE, 0o600)
		if err != nil {
			return err
		}
		size, err := file.Seek(0, io.SeekEnd)
		if err == nil {
			_, err = file.Write(make([]byte, max(0, slotCount*slotSize-size)))
		}
		if err != nil {
			return errors.Join(err, file.Close())
		}
		s.file = file
	}
	_, err := s.file.WriteAt(c.encode(), slot*slotSize)
	return err
}

func (s *Slots) logFailure(err error) {
	if !s.failed {
		s.log.Error("the position of standard output cannot be saved: printing continues, and the next run may repeat lines", "err", err, "remedy", disk.Remedy(err))
	}
	s.failed = true
}

// sync makes the latest checkpoint durable. Printing can continue while the disk syncs.
func (s *Slots) sync() {
	s.syncing.Lock()
	defer s.syncing.Unlock()
	s.mu.Lock()
	c := s.live
	if s.timer != nil {
		s.timer.Stop()
		s.timer = nil
	}
	s.mu.Unlock()
	if c.serial == s.synced || c.position == "" {
		return
	}
	err := s.syncSlot(c)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		s.logFailure(err)
		return
	}
	s.failed = false
	s.synced = c.serial
	s.nextSlot = 1 - s.nextSlot
}

func (s *Slots) syncSlot(c checkpoint) error {
	if err := s.output.sync(); err != nil {
		return err
	}
	s.mu.Lock()
	err := s.write(s.nextSlot, c)
	file := s.file
	s.mu.Unlock()
	if err == nil {
		err = file.Sync()
	}
	if err == nil && !s.folderSynced {
		err = disk.SyncFolder(filepath.Dir(s.path))
		s.folderSynced = err == nil
	}
	return err
}

// Close syncs the last position.
func (s *Slots) Close() {
	s.sync()
	s.output.close()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil {
		_ = s.file.Close() // the data is already synced
	}
}
