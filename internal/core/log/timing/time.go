package timing

import (
	"math"
	"time"
)

const (
	// Century bounds every time, so that sums cannot overflow, whatever values a position or a note contains.
	Century = 100 * 365 * 24 * time.Hour
	// LongAgo is earlier than every real time.
	LongAgo = -Century
	// Never is later than every real time.
	Never time.Duration = math.MaxInt64

	// Slack is how much the wall clocks of two peers may differ before one counts as wrong.
	Slack = 2 * time.Second
	// DateError is how much two peers that share a clock may differ about when a message was published.
	DateError = 500 * time.Millisecond
)

// Bounded limits a time to a century before or after the peer's start.
func Bounded(d time.Duration) time.Duration { return min(max(d, -Century), Century) }

// sinceStart converts a wall clock time to a duration since the peer's start.
func sinceStart(started, t time.Time) time.Duration { return Bounded(t.Sub(started)) }

// Timeline is a peer's own time, which counts from its start. It reads no real clock.
type Timeline struct {
	started time.Time     // when the peer started, by its wall clock
	retain  time.Duration // the peer's retention time
	now     time.Duration // the latest time that was passed to Advance
	given   time.Time     // the last argument of Advance, which one turn passes many times
}

// NewTimeline returns the timeline of a peer that has just started. retain is the peer's retention time.
func NewTimeline(started time.Time, retain time.Duration) Timeline {
	return Timeline{started: started, retain: retain}
}

// Started returns when the peer started, by its wall clock.
func (t *Timeline) Started() time.Time { return t.started }

// Retention returns the peer's retention time.
func (t *Timeline) Retention() time.Duration { return t.retain }

// Advance sets the current time. The time never moves backward.
func (t *Timeline) Advance(now time.Time) {
	if now != t.given {
		t.given = now
		t.now = max(t.now, t.Instant(now))
	}
}

// Now returns the latest time that was passed to Advance.
func (t *Timeline) Now() time.Duration { return t.now }

// Instant converts a wall clock time to a duration since the peer's start.
func (t *Timeline) Instant(at time.Time) time.Duration { return sinceStart(t.started, at) }

// HasExpired reports whether a message is older than the retention.
func (t *Timeline) HasExpired(published time.Duration) bool { return t.now-published > t.retain }
