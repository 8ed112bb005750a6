package segment

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"
)

// A peer has two savers: one for the message log, and one for the files of kept (retained) values. The log's saver does not
// delete a segment that contains a value until [Saver.Release] says that the value is saved elsewhere. The saver for values has no
// retention limit. It deletes segments only when [Saver.Supersede] tells it to.

// seriesSegment is the size of a segment of a saver without a retention limit.
const seriesSegment = 1 << 20

// OpenSeries is like OpenSaver, but the saver keeps all records until [Saver.Supersede] is called.
func OpenSeries(disk Disk, now time.Time, rng *rand.Rand, restore func(*Record)) (*Saver, error) {
	s, err := OpenSaver(disk, SaverConfig{Retain: century, RetainBytes: segmentShare * seriesSegment}, now, rng, restore)
	if err == nil {
		s.retention.endless = true
	}
	return s, err
}

// BeginNext closes the open segment, and returns the number of the segment that the next record will start. All records must be
// synced.
func (s *Saver) BeginNext() uint64 {
	if len(s.pending) > 0 {
		panic("segment: a segment ends while records are not synced")
	}
	s.close()
	return s.number
}

// Lost reports whether something other than the saver has deleted a segment numbered from or higher.
func (s *Saver) Lost(from uint64) bool {
	files, err := s.disk.List()
	if err != nil {
		return false // the next write will report the problem
	}
	there := make(map[string]bool, len(files))
	for _, file := range files {
		there[file.Name] = true
	}
	return slices.ContainsFunc(s.segments, func(segment Segment) bool { return segment.id.number >= from && !there[segment.Name] })
}

// Supersede lets a saver from [OpenSeries] delete the segments whose numbers are less than number.
func (s *Saver) Supersede(number uint64) { s.retention.supersededBelow = number }

// PinValues stops the saver from deleting a segment that contains a kept (retained) value, until [Saver.Release] has been called for
// that segment. Call it before the first Step.
func (s *Saver) PinValues() { s.retention.keepsUntilRelease = true }

// Pinned returns the number of the last segment whose kept values must now be saved elsewhere, or 0 if there is none. The caller
// should save them, and then pass the number to [Saver.Release].
func (s *Saver) Pinned() (number uint64) {
	for i := range s.retention.retired {
		if segment := &s.retention.retired[i]; s.retention.awaitsRelease(segment) {
			number = segment.id.number
		}
	}
	if c := s.catalog; c != nil && c.valuesDue.number > s.retention.released {
		number = max(number, c.valuesDue.number)
	}
	return number
}

// Release tells the saver that the kept values in the segments up to number have been saved elsewhere.
func (s *Saver) Release(number uint64) { s.retention.released = max(s.retention.released, number) }

// awaitsRelease reports whether the segment s must not be deleted yet, because it contains kept values and Release has not been
// called for it.
func (t *retention) awaitsRelease(s *Segment) bool {
	return t.keepsUntilRelease && s.values && s.id.number > t.released
}

// MayKeep reports whether body may belong to a message that sets a kept (retained) value. It does not verify the checksum of
// the body's wire.Head, so false positives are possible.
func MayKeep(body []byte) bool {
	if len(body) == 0 || body[0] != '@' {
		return false
	}
	head, _, _ := bytes.Cut(body, []byte("~"))
	return bytes.Contains(head, []byte(" $keep="))
}
