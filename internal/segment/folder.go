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

// Segment is what reading a file of records has shown.
type Segment struct {
	File
	Messages int
	Damaged  int64 // bytes that belong to no intact record
	Torn     int64 // bytes of an unfinished write at the end, which was never acknowledged
	Missing  int   // how many segments before this one were deleted, and not by a peer
	Err      error // why some of it cannot be read

	id     segmentID
	header header        // zero if it is damaged
	step   time.Duration // how far the wall clock was set forward during the segment's run
	opened time.Time     // when the segment was begun, in the core's time
	newest time.Time     // when its newest message was published, in the core's time; zero if it has none
	weight int64         // what it counts toward the limit of bytes
	synced int64         // how many of its bytes are known to have been on the disk
	values bool          // it may have a kept value
	ages   ages          // zero while it is open
	copied bool          // its messages that are not outdated have been added to a later segment

	heldUntil time.Time // the date of its newest message after all holds, where that has been worked out

	extent   *Extent // nil unless the saver has a catalog
	partial  bool    // that lacks messages or has other times than the file, so it makes no index
	checks   int     // how often a reader has had the segment read again
	failures int     // how often that has failed, in a row
}

// ErrLaterFormat is returned for a folder to which a later release has written.
var ErrLaterFormat = errors.New("a later release wrote this folder")

// clockJump is so long that a wrong clock is the likelier cause than an outage: twice the longest retention.
const clockJump = 180 * 24 * time.Hour

// Contents is what reading a folder has shown.
type Contents struct {
	Segments     []Segment // in the order in which they were written
	MissingAtEnd int       // how many segments behind the last of them were deleted, and not by a peer
}

// Damage is how many bytes cannot be read, and how many segments are missing. A torn tail is no damage.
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
	ages    ageTally // of the segment that is being read
}

// ReadFolder shows visit every intact record, in the order of the files and with the times that were saved. The record is lent.
// It writes nothing, so a peer may run meanwhile.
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

// findMissing compares the segments with their numbers, and with the marker.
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

// nextNumber is that of the next segment. It is none of a missing one, so that one stays missing.
func (f *folder) nextNumber() uint64 {
	next := max(f.marking.newest+1, f.marking.oldest)
	if n := len(f.Segments); n > 0 {
		next = max(next, f.Segments[n-1].id.number+1)
	}
	return next
}

// readHeader fails only for a file that this user may not read. To start without its messages would hide a mistake.
func (f *folder) readHeader(s *Segment) error {
	const headerMost = 512
	trial := *s // damage is counted when all is read
	f.scanner.begin(&trial, headerMost)
	if e := f.scanner.record(); e != nil {
		s.header, _ = e.header()
	}
	if errors.Is(trial.Err, fs.ErrPermission) {
		return trial.Err
	}
	return nil
}

// read visits the messages and notes of a segment. It applies no holds.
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
	if cut := s.synced - (s.Size - s.Torn); cut > 0 { // it looks like an unfinished write, but the next segment or the marker knows better
		s.Damaged += cut
		s.Torn = max(s.Size-s.synced, 0)
	}
}

// damage returns the fingerprints of the damaged and the missing segments, as many as a header holds, once all are read. It reports whether
// the last run did not know of one.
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
	note(fmt.Sprint(f.nextNumber()), int64(f.MissingAtEnd)) // as the next run will find them
	return string(all), isNew
}

// ending is how the last run of a folder ended, by the saved times. The zero value is that of a new folder.
type ending struct {
	last     time.Time // when the last record was written
	unshared time.Time // the latest Record.Unshared; zero if no record says
}

func (a ending) latest(b ending) ending {
	return ending{later(a.last, b.last), later(a.unshared, b.unshared)}
}

// ending reads the newest segments. Those that are far in the future of now count only if all are: then it is the present clock that
// is wrong, and otherwise it was an earlier one.
func (f *folder) ending(now time.Time) ending {
	var plausible, all ending
	for _, s := range slices.Backward(f.Segments) {
		if !all.last.IsZero() && s.header.opened.Sub(now) > clockJump {
			continue
		}
		end := f.endingOf(&s)
		all = all.latest(end)
		if end.last.Sub(now) > clockJump {
			continue
		}
		plausible = plausible.latest(end)
		if !s.header.opened.IsZero() && (!plausible.unshared.IsZero() || s.header.hold.from == 0) {
			break
		}
	}
	if plausible.last.IsZero() {
		return all
	}
	return plausible
}

// endingOf reads one segment.
func (f *folder) endingOf(s *Segment) (end ending) {
	var r Record
	f.scanner.begin(s, s.Size)
	for e := f.scanner.record(); e != nil; e = f.scanner.record() {
		at := e.time().Add(s.step)
		r.Unshared = time.Time{}
		switch e.kind() {
		case kindNote:
			r = e.note(at)
		case kindMessage:
			f.decoder.message(e, at, &r)
		}
		end = end.latest(ending{at, r.Unshared})
	}
	return end
}

// readBlock visits the messages in a piece of a segment, and reports whether that is intact.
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

// forgetRecords prepares a segment for being read again.
func (s *Segment) forgetRecords() {
	*s = Segment{
		File: s.File, Missing: s.Missing, id: s.id, header: s.header, step: s.step,
		opened: s.opened, synced: s.synced, values: s.values, copied: s.copied, checks: s.checks,
	}
}
