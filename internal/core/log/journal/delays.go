package journal

import "time"

// Delays counts messages by the time from their publication to their delivery here, as far as clocks tell: what every
// message needs on an idle network is left out.
type Delays struct {
	Counts [len(DelayBounds) + 1]uint64 // up to each of DelayBounds, and beyond the last
	Sum    time.Duration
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
}
