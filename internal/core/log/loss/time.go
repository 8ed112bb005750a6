package loss

import (
	"math"
	"time"
)

const (
	// Century bounds every time, so that sums cannot overflow, whatever values a position or a note contains.
	Century = 100 * 365 * 24 * time.Hour
	// LongAgo is earlier than every real time.
	LongAgo = -Century
	// never is later than every real time.
	never time.Duration = math.MaxInt64

	// Slack is how much the wall clocks of two peers may differ before one counts as wrong.
	Slack = 2 * time.Second
	// timeError is how much two peers that share a clock may differ about when a message was published.
	timeError = 500 * time.Millisecond
)

// Bounded limits a time to a century before or after the peer's start.
func Bounded(d time.Duration) time.Duration { return min(max(d, -Century), Century) }

// inMillis converts a duration to milliseconds for a field of a wire.Note. It rounds up, and returns 0 for a negative duration.
func inMillis(d time.Duration) uint64 {
	return uint64((max(d, 0) + time.Millisecond - 1).Milliseconds())
}

// ofMillis converts the milliseconds in a field of a wire.Note to a duration of at most Century.
func ofMillis(n uint64) time.Duration {
	return time.Duration(min(n, uint64(Century.Milliseconds()))) * time.Millisecond
}

// sinceStart converts a wall clock time to a duration since the peer's start.
func sinceStart(started, t time.Time) time.Duration { return Bounded(t.Sub(started)) }
