package segment

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"
)

// Two savers work together for kept values. That of the log holds back each segment with a value until it is released. That of
// the values has no retention: its caller says when segments are superseded. These are functions and no methods, since package
// journal exports the type Saver.

// seriesSegment is the size of a segment without retention.
const seriesSegment = 1 << 20

// OpenSeries is OpenSaver for records that stay until [Supersede].
func OpenSeries(disk Disk, now time.Time, rng *rand.Rand, restore func(*Record)) (*Saver, error) {
	s, err := OpenSaver(disk, SaverConfig{Retain: century, RetainBytes: segmentShare * seriesSegment}, now, rng, restore)
	if err == nil {
		s.retention.endless = true
	}
	return s, err
}

// BeginNext has the next record begin a segment, and returns its number. All records must be synced.
func BeginNext(s *Saver) uint64 {
	if len(s.pending) > 0 {
		panic("segment: a segment ends while records are not synced")
	}
	s.close()
	return s.number
}

// Lost reports whether a segment from a number on has been deleted, and not by the saver.
func Lost(s *Saver, from uint64) bool {
	files, err := s.disk.List()
	if err != nil {
		return false // the next write says what is wrong
	}
	there := make(map[string]bool, len(files))
	for _, file := range files {
		there[file.Name] = true
	}
	return slices.ContainsFunc(s.segments, func(segment Segment) bool { return segment.id.number >= from && !there[segment.Name] })
}

// Supersede has the segments of a series deleted that are below a number.
func Supersede(s *Saver, number uint64) { s.retention.supersededBelow = number }

// Weight is about how many bytes the segments have that are not being deleted.
func Weight(s *Saver) int64 { return s.weight() }

// HoldValues has a saver keep each segment with a kept value until it is released. It is called before the first step.
func HoldValues(s *Saver) { s.retention.holding = true }

// Held returns the number of the last segment that waits for its release, or 0.
func Held(s *Saver) (number uint64) {
	for i := range s.retention.retired {
		if segment := &s.retention.retired[i]; s.retention.holds(segment) {
			number = segment.id.number
		}
	}
	if c := s.catalog; c != nil && c.valuesDue.number > s.retention.released {
		number = max(number, c.valuesDue.number)
	}
	return number
}

// Release says that the values of the segments up to a number are safe elsewhere.
func Release(s *Saver, number uint64) { s.retention.released = max(s.retention.released, number) }

// holds reports whether a retired segment must stay.
func (t *retention) holds(s *Segment) bool { return t.holding && s.values && s.id.number > t.released }

// MayKeep reports whether a body may be that of a kept message. It does not look at the seal.
func MayKeep(body []byte) bool {
	if len(body) == 0 || body[0] != '@' {
		return false
	}
	head, _, _ := bytes.Cut(body, []byte("~"))
	return bytes.Contains(head, []byte(" $keep="))
}
