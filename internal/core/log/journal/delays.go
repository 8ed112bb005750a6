package journal

import (
	"slices"
	"time"
)

// Delays counts messages by the time from their publication to their delivery here, as far as clocks tell: what every
// message needs on an idle network is left out.
type Delays struct {
	Counts [len(DelayBounds) + 1]uint64 // up to each of DelayBounds, and beyond the last
	Sum    time.Duration

	finer [len(finerBounds)]uint64 // the parts of the last bounded bucket, up to each of finerBounds
}

// DelayBounds go from what a quiet mesh needs to what a partition may last.
var DelayBounds = [...]time.Duration{
	time.Millisecond, 5 * time.Millisecond, 10 * time.Millisecond, 50 * time.Millisecond, 100 * time.Millisecond,
	500 * time.Millisecond, time.Second, 5 * time.Second, 10 * time.Second, time.Minute, 10 * time.Minute,
}

// Add counts a message.
func (d *Delays) Add(delay time.Duration) {
	i := 0
	for i < len(DelayBounds) && delay > DelayBounds[i] {
		i++
	}
	d.Counts[i]++
	d.Sum += delay
	if i != splitBucket {
		return
	}
	if part, _ := slices.BinarySearch(finerBounds[:], delay); part < len(d.finer) {
		d.finer[part]++
	}
}

// finerBounds divide the bucket with the index splitBucket. They cannot be in DelayBounds, whose
// length is part of the public API.
var finerBounds = [...]time.Duration{2 * time.Minute, 5 * time.Minute}

const splitBucket = len(DelayBounds) - 1

// HistogramBounds are the upper bounds of the buckets that Histogram returns.
var HistogramBounds = [len(DelayBounds) + len(finerBounds)]time.Duration(
	slices.Concat(DelayBounds[:splitBucket], finerBounds[:], DelayBounds[splitBucket:]))

// Histogram returns the counts up to each of HistogramBounds, and the count beyond the last.
func Histogram(d *Delays) []uint64 {
	counts := slices.Concat(d.Counts[:splitBucket], d.finer[:], d.Counts[splitBucket:])
	for _, n := range d.finer {
		counts[splitBucket+len(d.finer)] -= n
	}
	return counts
}
