package loss

import (
	"math"
	"time"
)

const (
	// Century bounds every time, so that sums do not overflow whatever a position or a note says.
	Century = 100 * 365 * 24 * time.Hour
	// LongAgo is before every time.
	LongAgo = -Century
	// never is after every time.
	never time.Duration = math.MaxInt64

	// Slack is how much the wall clocks of two peers may differ before one counts as wrong.
	Slack = 2 * time.Second
	// timeError is how much two peers that share a clock may differ about when a message was published.
	timeError = 500 * time.Millisecond
)

// Bounded limits a time to a century before or after the peer's start.
func Bounded(d time.Duration) time.Duration { return min(max(d, -Century), Century) }

// inMillis converts a duration for a note. It rounds up, and takes a negative one for 0.
func inMillis(d time.Duration) uint64 {
	return uint64((max(d, 0) + time.Millisecond - 1).Milliseconds())
}

// ofMillis converts a duration from a note.
func ofMillis(n uint64) time.Duration {
	return time.Duration(min(n, uint64(Century.Milliseconds()))) * time.Millisecond
}

// sinceStart converts a time of the wall clock to one that counts from the peer's start.
func sinceStart(started, t time.Time) time.Duration { return Bounded(t.Sub(started)) }
