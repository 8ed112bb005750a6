package segment

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"time"

	"hearsay/peer/planted"
)

const (
	// syncInterval is the least time between two syncs for which nobody waits. It spares SD cards. See SyncEvery.
	syncInterval = time.Second
	// RetryInterval is how soon a new segment is tried after a failure.
	RetryInterval = 2 * time.Second
	// maxSegment bounds a segment, which is deleted as a whole.
	maxSegment = 16 << 20
	// maxPending bounds what is held in memory until it is synced.
	maxPending = 4 << 20

	// segmentShare divides the retention's bytes and time into those of one segment. The log has as many chunks.
	segmentShare = 16
	// noteShare of a full segment is the most that the note at its head takes.
	noteShare = 4
	// ClockStepMin is the least change of the wall clock that is followed. Smaller ones are drift.
	ClockStepMin = time.Minute
)

// SaverConfig says how much a Saver keeps: as much as the log.
type SaverConfig struct {
	Retain      time.Duration
	RetainBytes int
}

// Saver writes records to segments, says which are safe, and deletes old segments. It has no clock and no goroutine: its caller
// adds records, and calls Step when it has, and at each Deadline.
//
// A run never writes to the segments of an earlier one, and nothing is truncated. After a failed write or sync a file's state
// is unknown, so all that was not synced is written again, to a new segment.
type Saver struct {
	disk Disk
	cfg  SaverConfig
	rng  *rand.Rand

	segments   []Segment // those that are not retired, the oldest first
	writing    bool      // the last segment is open
	syncedOnce bool      // the open segment has been synced, and so has its name
	number     uint64    // the number of the next segment

	run  uint64        // the random ID of this run, which each header repeats
	skew time.Duration // what is added to the core's times, so that this run does not begin before the last one ended
	step time.Duration // how far the wall clock has been set forward during this run
	hold hold          // what the start has done to the dates of earlier messages, by the saved times

	damage string // the fingerprints of the damage that this run found, which each header repeats

	pending  []byte    // sealed records that are not synced yet
	written  int       // how many bytes of pending are in the open segment
	ages     ageTally  // of the open segment
	note     encoded   // the newest note; each segment begins with a copy
	noteIn   uint64    // the number of the last synced segment that has the newest note
	rollDue  bool      // a new segment is due, even without records
	syncedAt time.Time // when a sync last succeeded, or saving last failed

	syncEvery time.Duration // takes the place of syncInterval, if it is longer
	noted     bool          // a note is pending

	added uint64 // how many records the caller has added
	saved uint64 // how many records, from the first on, are synced

	retention retention
	marking   marking
	status    SaverStatus
	found     Found
	limit     int64    // of bytes
	catalog   *catalog // nil unless the log is read from the files
}

// SaverStatus is a Saver's account of itself.
type SaverStatus struct {
	Segments  int
	Bytes     int64  // of all segments
	Written   uint64 // bytes since the start
	Syncs     uint64
	Errors    uint64 // writes, syncs and deletions that failed
	Err       error  // why nothing is being saved; nil once a sync has succeeded again
	DeleteErr error  // why the oldest segment cannot be deleted
	MarkErr   error  // why the marker is out of date

	DamagedBytes    int64  // that were found after the start
	MissingSegments int    // likewise
	Rechecks        uint64 // segments that were read again, since they or their indexes were damaged
	IndexErrors     uint64 // indexes that could not be written, and stay in memory
}

// Found is what was in the folder at the start.
type Found struct {
	Contents
	NewDamage   bool          // a segment is damaged or missing, and the last run did not know that
	ClockBehind time.Duration // how long before the last saved time the wall clock is
	ClockAhead  time.Duration // how long after it, if that is too long to be an outage
}

// Found tells what OpenSaver met.
func (s *Saver) Found() Found { return s.found }

// Add takes a copy of records that AppendRecord has made.
func (s *Saver) Add(records []byte) {
	from := len(s.pending)
	if needed := from + len(records); needed > cap(s.pending) {
		s.pending = append(make([]byte, 0, s.roomFor(needed)), s.pending...)
	}
	s.pending = append(s.pending, records...)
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

// roomFor is the capacity to which pending grows. Each step copies it into new memory, which is slow to touch. So a stream
// gets all at once that it will need: all that may be pending, and the batch that fills it.
func (s *Saver) roomFor(needed int) int {
	most := s.pendingSize()
	if whole := most + most/2; needed > most/16 && needed <= whole {
		return whole
	}
	return 2 * needed
}

// Added is how many records were added, and Saved how many of those, from the first on, would survive a power cut.
func (s *Saver) Added() uint64 { return s.added }
func (s *Saver) Saved() uint64 { return s.saved }

// Full reports whether the caller should add no more for now. That lasts only while the disk fails.
func (s *Saver) Full() bool { return len(s.pending) >= s.pendingSize() }

func (s *Saver) pendingSize() int { return int(min(s.segmentSize(), maxPending)) }

// scaled is a size as it is with blocks of the usual size. A simulator's are smaller, and so is all else.
func (s *Saver) scaled(bytes int64) int64 {
	if s.catalog == nil {
		return bytes
	}
	return bytes * int64(s.catalog.BlockBytes) / defaultBlock
}

// segmentSize is when a segment is full. It must be well above what an empty one takes, or copying would free no room.
func (s *Saver) segmentSize() int64 {
	return max(min(s.limit/segmentShare, s.scaled(maxSegment)), s.leastWeight()+noteShare*int64(len(s.note)))
}

// leastWeight is what the smallest file takes.
func (s *Saver) leastWeight() int64 { return s.scaled(blockSize) }

// SyncEvery lets messages that no caller waits for stay in memory for so long, or until the saver is full. They are not
// even written before: a file system commits its journal every few seconds for a file that grows, which doubles the wear.
func SyncEvery(s *Saver, interval time.Duration) { s.syncEvery = interval }

// interval is the time from one sync to the next. A note is not put off, since readers learn of losses by it. Nor is the sync
// that ends a failure, or a correction of the clock.
func (s *Saver) interval() time.Duration {
	if s.noted || s.rollDue || s.status.Err != nil {
		return syncInterval
	}
	return max(s.syncEvery, syncInterval)
}

// FollowClock takes the wall clock's reading at the core's time now. If that clock was set forward, it was wrong before, and
// so are the times that this run has saved. The header of a new segment corrects them all.
func (s *Saver) FollowClock(now, wall time.Time) {
	step := bounded(wall.Round(0).Sub(now.Round(0))) - s.skew
	if step < s.step+ClockStepMin {
		return
	}
	s.step = step
	s.rollDue = s.added > 0
}

// Step writes what was added. It syncs if somebody is waiting, if the segment is full, or if the last sync is an interval ago.
// The error says why not all can be saved; the saver tries again at its Deadline.
func (s *Saver) Step(now time.Time, waiting bool) error {
	s.retention.observe(now, s.added)
	s.saveAndDelete(now, waiting)
	for left := len(s.segments); left > 0 && s.copyFirst(now); left-- { // never its own copies, so that a step ends
		s.saveAndDelete(now, true)
	}
	s.tendCatalog(now)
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
	if !s.syncedOnce { // the first sync of a segment is one of the folder too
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

// firstNumber is that of the oldest segment, or of the next if there is none.
func (s *Saver) firstNumber() uint64 {
	if len(s.segments) == 0 {
		return s.number
	}
	return s.segments[0].id.number
}

// open begins a segment.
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
		s.ages.finish(s.last())
		s.indexClosed()
	}
	s.writing = false
}

// write appends sealed records to the open segment.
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
	if err := s.disk.Append(segment.Name, records); err != nil {
		return err
	}
	s.status.Written += uint64(len(records))
	return nil
}

// fail gives up the open segment. If it was never synced it has nothing that pending lacks, and only takes room.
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
	next = sooner(next, s.catalogDeadline())
	return sooner(next, sooner(s.retireDeadline(), s.deleteDeadline()))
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
