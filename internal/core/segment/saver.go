package segment

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/planted"
)

const (
	// syncInterval is the minimum time between two syncs that no caller is waiting for. It reduces wear on SD cards. See
	// SyncEvery.
	syncInterval = time.Second
	// RetryInterval is how long the saver waits after a failure before it tries a new segment.
	RetryInterval = 2 * time.Second
	// maxSegment is the maximum size of a segment. A segment can only be deleted as a whole.
	maxSegment = 16 << 20
	// maxPending limits the size of the unsynced records that the saver keeps in memory.
	maxPending = 4 << 20

	// One segment covers at most 1/segmentShare of the size limit and of the retention time. The in-memory log divides its
	// chunks in the same way.
	segmentShare = 16
	// Each segment starts with a copy of the newest note record. Segments are made large enough that this copy takes at most a
	// quarter (1/noteShare) of a full one.
	noteShare = 4
	// ClockStepMin is the smallest change of the wall clock that the saver corrects for. Smaller changes count as drift.
	ClockStepMin = time.Minute
)

// SaverConfig sets the retention time and the size limit of a Saver. They should equal those of the log.
type SaverConfig struct {
	Retain      time.Duration
	RetainBytes int
}

// Saver writes records to segments, reports which records are synced, and deletes old segments. It has no clock and no
// goroutine. The caller must call Step after adding records, and at each Deadline.
//
// A run never writes to the segments of an earlier run, and no record is truncated. After a failed write or sync, the state of the
// file is unknown, so the saver writes all unsynced records again to a new segment.
type Saver struct {
	disk Disk
	cfg  SaverConfig
	rng  *rand.Rand

	segments   []Segment // the segments that are not scheduled for deletion, oldest first
	writing    bool      // the last segment is open
	syncedOnce bool      // the open segment and its file name have been synced at least once
	number     uint64    // the number of the next segment

	padder Padder // nil unless PadWith was called
	pad    padState

	run  uint64        // the random ID of this run; it is stored in each segment header
	skew time.Duration // added to timestamps when saving; nonzero if the clock was behind the saved data
	step time.Duration // how far the wall clock has been set forward during this run
	hold hold          // how this run moved the timestamps of unacknowledged messages at startup

	damage string // the fingerprints of the damage that this run found; they are stored in each segment header

	pending  []byte    // encoded records, with checksums, that are not synced yet
	written  int       // how many bytes of pending have been written to the open segment
	ages     ageTally  // the publication times in the open segment
	note     encoded   // the newest note; each segment begins with a copy
	noteIn   uint64    // the number of the last synced segment that has the newest note
	rollDue  bool      // a new segment must be started, even if no records are pending
	syncedAt time.Time // when a sync last succeeded, or saving last failed

	syncEvery time.Duration // set by SyncEvery; replaces syncInterval if it is longer
	noted     bool          // pending contains a note

	added uint64 // how many records the caller has added
	saved uint64 // how many of the added records are synced; these are always the earliest ones

	retention retention
	marking   marking
	status    SaverStatus
	found     Found
	limit     int64    // the size limit in bytes
	catalog   *catalog // nil unless the saver was opened with OpenLog
}

// SaverStatus contains the counters and the current errors of a Saver.
type SaverStatus struct {
	Segments  int
	Bytes     int64  // the total size of all segments
	Written   uint64 // the number of bytes written since startup
	Syncs     uint64
	Errors    uint64 // writes, syncs and deletions that failed
	Err       error  // why saving currently fails; nil once a sync has succeeded again
	DeleteErr error  // why the oldest segment cannot be deleted
	MarkErr   error  // why the file that lists the required segments could not be updated

	DamagedBytes    int64  // the number of damaged bytes found after startup
	MissingSegments int    // the number of segments found missing after startup
	Rechecks        uint64 // the number of rescans because a segment or its index was damaged
	IndexErrors     uint64 // the number of failed writes of an index file; such an index stays in memory
}

// Found describes what the data folder contained at startup.
type Found struct {
	Contents
	NewDamage   bool          // a segment is damaged or missing, and the previous run did not know that
	ClockBehind time.Duration // how far the wall clock is behind the last saved timestamp
	ClockAhead  time.Duration // how far the wall clock is ahead of the last saved timestamp, if too far for downtime
}

// Found returns what the data folder contained when the saver was opened.
func (s *Saver) Found() Found { return s.found }

// Add queues a copy of records, which must have been encoded by AppendRecord.
func (s *Saver) Add(records []byte) {
	from := len(s.pending)
	if needed := from + len(records); needed > cap(s.pending) {
		s.pending = append(make([]byte, 0, s.roomFor(needed)), s.pending...)
	}
	if from == 0 && s.wasPadded() {
		s.pending = appendAfterSync(s.pending, records)
	} else {
		s.pending = append(s.pending, records...)
	}
	for rest := s.pending[from:]; len(rest) > 0; s.added++ {
		e := firstRecord(rest)
		rest = rest[len(e):]
		e.seal(s.skew)
		if e.kind() == kindNote {
			s.note = bytes.Clone(e)
			s.noted = true
		}
	}
}

// roomFor returns the new capacity for s.pending. Growing in many steps is slow, because each step copies the buffer to fresh
// memory pages. So once a sixteenth of s.pendingSize() is needed, the buffer grows to its final capacity. That is 1.5 times
// s.pendingSize(), because the last batch may exceed the limit.
func (s *Saver) roomFor(needed int) int {
	most := s.pendingSize()
	if whole := most + most/2; needed > most/16 && needed <= whole {
		return whole
	}
	return 2 * needed
}

// Added returns the number of records added so far. Saved returns how many of them, counting from the first, would survive a
// power cut.
func (s *Saver) Added() uint64 { return s.added }
func (s *Saver) Saved() uint64 { return s.saved }

// Full reports whether the caller should stop adding records for now. The saver stays full after a Step only while the disk
// fails.
func (s *Saver) Full() bool { return len(s.pending) >= s.pendingSize() }

func (s *Saver) pendingSize() int { return int(min(s.segmentSize(), maxPending)) }

// scaled scales a size by the ratio of the configured block size to defaultBlock. The simulator uses smaller blocks, and all
// other sizes shrink with them.
func (s *Saver) scaled(bytes int64) int64 {
	if s.catalog == nil {
		return bytes
	}
	return bytes * int64(s.catalog.BlockBytes) / defaultBlock
}

// segmentSize returns the size at which a segment is full. It must be well above the fixed overhead of a segment, or compaction
// would free no space.
func (s *Saver) segmentSize() int64 {
	return max(min(s.limit/segmentShare, s.scaled(maxSegment)), s.leastWeight()+noteShare*int64(len(s.note)))
}

// leastWeight returns the disk space that even the smallest file takes.
func (s *Saver) leastWeight() int64 { return s.scaled(blockSize) }

// SyncEvery sets how long messages may stay in memory unsynced, if no caller is waiting for them and the saver is not full. The
// saver then delays the write too, not only the sync. While a file grows, the file system commits its journal every few
// seconds, which would double the flash wear.
func (s *Saver) SyncEvery(interval time.Duration) { s.syncEvery = interval }

// interval returns the time from one sync to the next. That is the interval set by SyncEvery, except in three cases that use
// the shorter syncInterval. A note record is pending, from which readers learn of losses after a crash. Or a new segment is
// due, as after a correction of the clock. Or the last write failed.
func (s *Saver) interval() time.Duration {
	if s.noted || s.rollDue || s.status.Err != nil {
		return syncInterval
	}
	return max(s.syncEvery, syncInterval)
}

// FollowClock compares the wall clock, which reads wall, with the peer's own clock, which reads now. If the wall clock has been
// set forward, the timestamps that this run has saved are too early. The saver then starts a new segment, whose header stores
// the correction for all of them.
func (s *Saver) FollowClock(now, wall time.Time) {
	step := bounded(wall.Round(0).Sub(now.Round(0))) - s.skew
	if step < s.step+ClockStepMin {
		return
	}
	s.step = step
	s.rollDue = s.added > 0
}

// Step writes the added records. It syncs them if waiting is true, if the segment is full, or if the sync interval has passed.
// If some records cannot be saved, Step returns the error, and the saver tries again at its Deadline.
func (s *Saver) Step(now time.Time, waiting bool) error {
	s.retention.observe(now, s.added)
	s.saveAndDelete(now, waiting)
	// Compact at most as many segments as exist now. Compaction creates new segments, so without this bound the loop might
	// never end.
	for left := len(s.segments); left > 0 && s.copyFirst(now); left-- {
		s.saveAndDelete(now, true)
	}
	s.updateCatalog(now)
	return s.status.Err
}

func (s *Saver) saveAndDelete(now time.Time, waiting bool) {
	if s.status.Err == nil || now.Sub(s.syncedAt) >= RetryInterval {
		if err := s.save(now, waiting); err != nil {
			s.fail(now, err)
		}
	}
	if waiting && s.status.Err == nil {
		s.retention.busyAt = now
	}
	s.retireOld(now)
	s.deleteRetired(now)
}

func (s *Saver) save(now time.Time, waiting bool) error {
	if len(s.pending) == 0 && !s.rollDue {
		return nil
	}
	if s.interval() > syncInterval && !waiting && !s.Full() && now.Sub(s.syncedAt) < s.interval() {
		return nil
	}
	allSynced := s.writing && s.syncedOnce && s.written == 0
	if allSynced && (s.rollDue || now.Sub(s.last().opened) > s.cfg.Retain/segmentShare) {
		s.close()
	}
	if !s.writing {
		if err := s.open(now); err != nil {
			return err
		}
	}
	if err := s.write(s.pending[s.written:]); err != nil {
		return err
	}
	s.written = len(s.pending)
	if planted.On(planted.AckBeforeSync) {
		s.saved = s.added
		waiting = false
	}
	full := s.last().Size >= s.segmentSize()
	if !waiting && !full && !s.Full() && now.Sub(s.syncedAt) < s.interval() {
		return nil
	}
	s.renewPadding()
	if err := s.disk.Sync(s.last().Name); err != nil {
		return err
	}
	s.last().synced = s.last().Size
	s.status.Syncs++
	s.status.Err = nil
	s.saved = s.added
	s.syncedAt = now
	s.indexPending()
	s.pending = s.pending[:0]
	s.noted = false
	s.written = 0
	s.ages.markSynced()
	s.retention.copiesPending = false
	s.marking.newest = s.last().id.number
	s.marking.synced = s.last().Size
	if !s.syncedOnce { // the first sync of a segment also syncs the folder
		s.marking.folderSynced()
		s.writeMarker()
	}
	s.syncedOnce = true
	if full {
		s.close()
	}
	s.rollDue = s.added > 0 && s.last().header.step != s.step
	s.noteIn = s.last().id.number
	return nil
}

func (s *Saver) last() *Segment { return &s.segments[len(s.segments)-1] }

// firstNumber returns the number of the oldest segment. If there is none, it returns the number of the next segment.
func (s *Saver) firstNumber() uint64 {
	if len(s.segments) == 0 {
		return s.number
	}
	return s.segments[0].id.number
}

// open creates a new segment, and writes its header and the newest note.
func (s *Saver) open(now time.Time) error {
	id := segmentID{number: s.number, version: formatVersion}
	binary.LittleEndian.PutUint64(id.salt[:], s.rng.Uint64())
	segment := Segment{File: File{Name: id.name()}, id: id, opened: now, header: header{opened: now, run: s.run, step: s.step, damage: s.damage, hold: s.hold}}
	if len(s.segments) > 0 {
		segment.header.before = s.last().synced
	}
	if err := s.disk.Create(segment.Name); err != nil {
		return err
	}
	s.number++
	s.segments = append(s.segments, segment)
	s.writing = true
	s.syncedOnce = false
	head := appendHeader(nil, segment.header)
	encoded(head).seal(s.skew)
	return s.write(append(head, s.note...))
}

// close ends the open segment, if there is one.
func (s *Saver) close() {
	if s.writing {
		s.trimPadding()
		s.ages.finish(s.last())
		s.indexClosed()
	}
	s.writing = false
}

// write appends encoded records, whose checksums must be set, to the open segment.
func (s *Saver) write(records []byte) error {
	if len(records) == 0 {
		return nil
	}
	segment := s.last()
	var newest encoded
	for rest := records; len(rest) > 0; {
		e := firstRecord(rest)
		rest = rest[len(e):]
		copy(e, segment.id.salt[:])
		segment.weight += e.weight()
		segment.values = segment.values || MayKeep(e.body())
		if e.kind() != kindMessage {
			continue
		}
		s.ages.add(e.nanos()-int64(s.skew), e.weight())
		if newest == nil || e.nanos() > newest.nanos() {
			newest = e
		}
	}
	if newest != nil {
		segment.newest = later(segment.newest, newest.time().Add(-s.skew))
	}
	segment.Size += int64(len(records))
	if err := s.appendRecords(records); err != nil {
		return err
	}
	s.status.Written += uint64(len(records))
	return nil
}

// fail records err, and abandons the open segment. If that segment was never synced, fail deletes it, because all its records
// are still in s.pending.
func (s *Saver) fail(now time.Time, err error) {
	s.status.Errors++
	s.status.Err = err
	s.syncedAt = now
	neverSynced := s.writing && !s.syncedOnce
	s.close()
	if neverSynced && s.remove(s.last().Name) == nil {
		s.segments = s.segments[:len(s.segments)-1]
		s.number--
	}
	s.written = 0
}

// Deadline is when Step must be called next. The zero time means never.
func (s *Saver) Deadline() time.Time {
	var next time.Time
	switch {
	case s.status.Err != nil:
		next = s.syncedAt.Add(RetryInterval)
	case len(s.pending) > 0 || s.rollDue:
		next = later(s.syncedAt.Add(s.interval()), s.retention.started)
	}
	next = deadline.Earlier(next, s.catalogDeadline())
	return deadline.Earlier(next, deadline.Earlier(s.retireDeadline(), s.deleteDeadline()))
}

// Status returns a copy of the saver's counters.
func (s *Saver) Status() SaverStatus {
	status := s.status
	status.Segments = len(s.retention.retired) + len(s.segments)
	for i := range s.retention.retired {
		status.Bytes += s.retention.retired[i].Size
	}
	for i := range s.segments {
		status.Bytes += s.segments[i].Size
	}
	return status
}
