package segment

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math"
	"slices"
	"strings"
	"time"
)

// Segment describes one segment file, as found by reading it.
type Segment struct {
	File
	Messages int
	Damaged  int64 // bytes that belong to no intact record
	Torn     int64 // bytes at the end that were never acknowledged: an unfinished write, or padding
	Missing  int   // how many segments directly before this one were deleted by something other than a peer
	Err      error // the error that kept part of the file from being read

	id     segmentID
	header header        // if the header record is damaged, zero except for what inferHeaders sets
	step   time.Duration // how far the wall clock was set forward during the run that wrote the segment
	opened time.Time     // when the segment was created, by the running peer's clock
	newest time.Time     // the publication time of the newest message; zero if there is none
	weight int64         // how many bytes the segment counts toward the size limit
	synced int64         // how many bytes of the segment are known to have been synced
	values bool          // the segment may contain a kept value
	padded bool          // the torn bytes are only padding; not set if the segment was loaded from its index
	ages   ages          // the histogram of publication times; zero while the segment is open
	copied bool          // the messages that are still needed have been copied to a later segment

	heldUntil time.Time // like newest, but including the shifts for downtime (hold.go); zero if not computed

	extent   *Extent // nil unless the saver has a catalog
	partial  bool    // extent omits messages or has corrected times, so no index file is written
	checks   int     // how often the segment was rescanned because a reader found damage
	failures int     // how many rescans in a row have failed
}

// Unfinished returns the size of an unfinished write at the end of the segment. Padding alone is none.
func (s *Segment) Unfinished() int64 {
	if s.padded {
		return 0
	}
	return s.Torn
}

// ErrLaterFormat is returned for a folder to which a later release has written.
var ErrLaterFormat = errors.New("a later release wrote this folder")

// clockJump is the longest plausible downtime. If the wall clock differs from the saved timestamps by more, one of the clocks
// is probably wrong. The value is twice the longest retention time.
const clockJump = 180 * 24 * time.Hour

// Contents describes the segments of a data folder, as found by reading it.
type Contents struct {
	Segments     []Segment // in the order in which they were written
	MissingAtEnd int       // how many segments after the last one were deleted by something other than a peer
}

// Damage returns the number of unreadable bytes and the number of missing segments. A torn final write does not count.
func (c *Contents) Damage() (bytes int64, missing int) {
	missing = c.MissingAtEnd
	for i := range c.Segments {
		bytes += c.Segments[i].Damaged
		missing += c.Segments[i].Missing
	}
	return bytes, missing
}

// folder reads the segments of a Disk.
type folder struct {
	Contents
	marking marking
	scanner scanner
	decoder decoder
	ages    ageTally // for the segment that is being read
}

// ReadFolder calls visit for every intact record, in file order and with the saved timestamps. The record is valid only during
// the call. ReadFolder writes nothing, so a peer may be using the folder at the same time.
func ReadFolder(disk Disk, visit func(segment string, r *Record)) (Contents, error) {
	f, err := openFolder(disk)
	if err != nil {
		return Contents{}, err
	}
	for i := range f.Segments {
		s := &f.Segments[i]
		f.read(s, shifted(s.step), func(r *Record, _ block) { visit(s.Name, r) })
	}
	return f.Contents, nil
}

// openFolder lists the segments, and reads their headers.
func openFolder(disk Disk) (*folder, error) {
	files, err := disk.List()
	if err != nil {
		return nil, err
	}
	f := &folder{scanner: scanner{disk: disk}}
	for _, file := range files {
		id, ok := parseSegmentName(file.Name)
		if ok && id.version > formatVersion {
			return nil, fmt.Errorf("%w: %s has format %d, and this release reads format %d; upgrade, or name another folder", ErrLaterFormat, file.Name, id.version, formatVersion)
		}
		if ok && id.version == formatVersion {
			f.Segments = append(f.Segments, Segment{File: file, id: id})
		}
		if m, ok := parseMarkerName(file.Name); ok {
			f.marking.marker = f.marking.merge(m)
			f.marking.files = append(f.marking.files, file.Name)
		}
	}
	slices.Sort(f.marking.files)
	slices.SortFunc(f.Segments, func(a, b Segment) int {
		return cmp.Or(cmp.Compare(a.id.number, b.id.number), cmp.Compare(a.Name, b.Name))
	})
	steps := map[uint64]time.Duration{}
	for i := range f.Segments {
		s := &f.Segments[i]
		if err := f.readHeader(s); err != nil {
			return nil, err
		}
		steps[s.header.run] = max(steps[s.header.run], s.header.step)
		if i > 0 && s.id.number == f.Segments[i-1].id.number+1 {
			f.Segments[i-1].synced = s.header.before
		}
	}
	for i := range f.Segments {
		f.Segments[i].step = steps[f.Segments[i].header.run]
	}
	f.findMissing()
	return f, nil
}

// findMissing detects deleted segments. It looks for gaps in the segment numbers, and compares the numbers with the range that
// the marker file names.
func (f *folder) findMissing() {
	m := f.marking.marker
	var previous uint64
	for i := range f.Segments {
		s := &f.Segments[i]
		s.Missing = m.missing(previous, s.id.number)
		previous = s.id.number
		if s.id.number == m.newest {
			s.synced = max(s.synced, m.synced)
		}
	}
	f.MissingAtEnd = m.missing(previous, m.newest+1)
}

// nextNumber returns the number for the next segment. It never reuses the number of a missing segment, so that the loss stays
// detectable.
func (f *folder) nextNumber() uint64 {
	next := max(f.marking.newest+1, f.marking.oldest)
	if n := len(f.Segments); n > 0 {
		next = max(next, f.Segments[n-1].id.number+1)
	}
	return next
}

// readHeader reads the header record of s. It returns an error only if the user lacks permission to read the file. Starting
// without that file's messages would hide a configuration mistake.
func (f *folder) readHeader(s *Segment) error {
	const headerMost = 512
	trial := *s // scan a copy, because damage is counted later by the full read
	f.scanner.begin(&trial, headerMost)
	if e := f.scanner.record(); e != nil {
		s.header, _ = e.header()
	}
	if errors.Is(trial.Err, fs.ErrPermission) {
		return trial.Err
	}
	return nil
}

// read calls visit for each message and note of a segment. It converts the timestamps with d, but does not apply d.holds.
func (f *folder) read(s *Segment, d dating, visit func(*Record, block)) {
	var r Record
	f.scanner.begin(s, s.Size)
	for e := f.scanner.record(); e != nil; e = f.scanner.record() {
		s.weight += e.weight()
		at := time.Unix(0, d.of(e))
		switch e.kind() {
		case kindHeader:
			s.opened = at
		case kindNote:
			r = e.note(at)
			visit(&r, f.scanner.placeOf(e))
		case kindMessage:
			if !f.decoder.message(e, at, &r) {
				s.Damaged += int64(len(e))
				continue
			}
			s.Messages++
			s.partial = s.partial || at.UnixNano() != e.nanos()+d.shift
			s.values = s.values || MayKeep(r.Body)
			s.newest = later(s.newest, at)
			visit(&r, f.scanner.placeOf(e))
		}
	}
	s.weight += s.Damaged + s.Torn
	// s.synced is how many bytes of the segment are known to have been synced. If the intact records end before that, synced
	// data was lost. That is damage, even if it looks like a write that a power cut interrupted.
	if cut := s.synced - (s.Size - s.Torn); cut > 0 {
		s.Damaged += cut
		s.Torn = max(s.Size-s.synced, 0)
	}
}

// damage returns fingerprints of the damaged and the missing segments, as many as fit in a header. isNew is true if the previous
// run did not know of some of the damage. Call it after all segments have been read.
func (f *folder) damage() (fingerprints string, isNew bool) {
	known := ""
	for i := range f.Segments {
		if h := &f.Segments[i].header; !h.opened.IsZero() {
			known = h.damage
		}
	}
	var all []byte
	note := func(where string, amount int64) {
		if amount == 0 {
			return
		}
		sum := crc32.Checksum(fmt.Appendf(nil, "%s %d", where, amount), castagnoli)
		fingerprint := binary.LittleEndian.AppendUint32(nil, sum)
		isNew = isNew || !strings.Contains(known, string(fingerprint))
		if len(all)+len(fingerprint) <= math.MaxUint8 {
			all = append(all, fingerprint...)
		}
	}
	for i := range f.Segments {
		s := &f.Segments[i]
		note(s.Name, s.Damaged)
		note(fmt.Sprint(s.id.number), int64(s.Missing))
	}
	// Use the fingerprint that the next run will compute for these missing segments.
	note(fmt.Sprint(f.nextNumber()), int64(f.MissingAtEnd))
	return string(all), isNew
}

// ending describes the end of the previous run, in saved timestamps. The zero value describes a new folder.
type ending struct {
	last     time.Time // when the last record was written
	unshared time.Time // the latest Record.Unshared; zero if no record has one
}

func (a ending) latest(b ending) ending {
	return ending{later(a.last, b.last), later(a.unshared, b.unshared)}
}

// ending reads the newest segments to find the last timestamps that the previous run saved. It ignores segments that are dated
// far in the future, because a wrong clock wrote them. But if all segments are far in the future, the current clock must be the
// wrong one, and ending uses them.
func (f *folder) ending(segments []Segment, now time.Time) ending {
	var plausible, all ending
	for i, s := range slices.Backward(segments) {
		if !all.last.IsZero() && s.header.opened.Sub(now) > clockJump {
			continue
		}
		_, end, empty := f.endingOf(&s)
		all = all.latest(end)
		if end.last.Sub(now) > clockJump {
			continue
		}
		plausible = plausible.latest(end)
		// A run without a hold found no Record.Unshared before its start. But it may have saved
		// one in an earlier segment of its own, if this one has only its header.
		continuesRun := i > 0 && (segments[i-1].header.run == s.header.run || !segments[i-1].hasHeader())
		noneEarlier := s.header.hold.from == 0 && (!empty || !continuesRun)
		if s.hasHeader() && (!plausible.unshared.IsZero() || noneEarlier) {
			break
		}
	}
	if plausible.last.IsZero() {
		return all
	}
	return plausible
}

// endingOf returns the timestamps of the first record in one segment that has Record.Unshared, and the latest timestamps in it.
// empty is true if the segment has no intact record but its header.
func (f *folder) endingOf(s *Segment) (first, end ending, empty bool) {
	empty = true
	var r Record
	f.scanner.begin(s, s.Size)
	for e := f.scanner.record(); e != nil; e = f.scanner.record() {
		empty = empty && e.kind() == kindHeader
		at := e.time().Add(s.step)
		r.Unshared = time.Time{}
		switch e.kind() {
		case kindNote:
			r = e.note(at)
		case kindMessage:
			f.decoder.message(e, at, &r)
		}
		end = end.latest(ending{at, r.Unshared})
		if first.unshared.IsZero() && !r.Unshared.IsZero() {
			first = ending{at, r.Unshared}
		}
	}
	return first, end, empty
}

// readBlock calls visit for each message in a byte range of a segment, and reports whether that range is intact.
func (f *folder) readBlock(x *Extent, b block, visit func(*Record)) bool {
	s := Segment{File: x.File, id: x.id}
	var r Record
	f.scanner.seek(&s, b)
	for e := f.scanner.record(); e != nil; e = f.scanner.record() {
		if e.kind() == kindMessage && f.decoder.message(e, time.Unix(0, x.dating.of(e)), &r) {
			x.dating.holdRecord(&r)
			visit(&r)
		}
	}
	return s.Damaged+s.Torn == 0 && s.Err == nil
}

// forgetRecords clears the results of the last scan, so that the segment can be scanned again.
func (s *Segment) forgetRecords() {
	*s = Segment{
		File: s.File, Missing: s.Missing, id: s.id, header: s.header, step: s.step,
		opened: s.opened, synced: s.synced, values: s.values, copied: s.copied, checks: s.checks,
	}
}
