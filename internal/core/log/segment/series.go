package segment

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"time"
)

// Two savers cooperate to store kept values. The log's saver does not delete a segment with a value until [Release] covers it.
// The saver for the files of values has no retention limit, and its caller tells it when segments are superseded.
//
// This file has functions instead of methods, because package journal exports the type Saver, and methods would become public
// API.

// seriesSegment is the size of a segment of a saver without a retention limit.
const seriesSegment = 1 << 20

// OpenSeries is like OpenSaver, but the saver keeps all records until [Supersede] is called.
func OpenSeries(disk Disk, now time.Time, rng *rand.Rand, restore func(*Record)) (*Saver, error) {
	s, err := OpenSaver(disk, SaverConfig{Retain: century, RetainBytes: segmentShare * seriesSegment}, now, rng, restore)
	if err == nil {
		s.retention.endless = true
	}
	return s, err
}

// BeginNext closes the open segment, and returns the number of the segment that the next record will start. All records must be
// synced.
func BeginNext(s *Saver) uint64 {
	if len(s.pending) > 0 {
		panic("segment: a segment ends while records are not synced")
	}
	s.close()
	return s.number
}

// Lost reports whether something other than the saver has deleted a segment numbered from or higher.
func Lost(s *Saver, from uint64) bool {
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
func Supersede(s *Saver, number uint64) { s.retention.supersededBelow = number }

// Weight returns the approximate size in bytes of the segments that are not retired.
func Weight(s *Saver) int64 { return s.weight() }

// HoldValues makes the saver keep each segment with a kept value until [Release] covers it. Call it before the first Step.
func HoldValues(s *Saver) { s.retention.keepsUntilRelease = true }

// Held returns the number of the last segment that is waiting for [Release], or 0 if there is none.
func Held(s *Saver) (number uint64) {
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
func Release(s *Saver, number uint64) { s.retention.released = max(s.retention.released, number) }

// awaitsRelease reports whether the retired segment s must stay because its kept values have not been released.
func (t *retention) awaitsRelease(s *Segment) bool {
	return t.keepsUntilRelease && s.values && s.id.number > t.released
}

// MayKeep reports whether body may belong to a kept message. It does not verify the seal of the body's head, so false positives
// are possible.
func MayKeep(body []byte) bool {
	if len(body) == 0 || body[0] != '@' {
		return false
	}
	head, _, _ := bytes.Cut(body, []byte("~"))
	return bytes.Contains(head, []byte(" $keep="))
}
