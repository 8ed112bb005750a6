package segment

import "time"

// century limits the durations that are read from a file, so that their sums cannot overflow.
const century = 100 * 365 * 24 * time.Hour

func bounded(d time.Duration) time.Duration { return min(max(d, -century), century) }

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
