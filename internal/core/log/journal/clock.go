package journal

import (
	"time"

	"hearsay/internal/core/log/timing"
)

// logClock converts between log time, which is the duration since the peer started, and wall-clock
// time. It never reads a real clock. Its current time is the last time that was passed to
// Log.Advance.
type logClock struct {
	started   time.Time        // when the peer started, which is log time zero
	retain    time.Duration    // the retention time of messages
	wallAhead time.Duration    // how far the wall clock has been set forward since the peer started
	timeline  *timing.Timeline // stores the current time
	lastEntry lastDate         // caches the last conversion in dateEntry
}

// lastDate remembers the last conversion of a log time. The messages of a burst have the same
// times, so those are converted once. The zero value is ready to use.
type lastDate struct {
	at   time.Duration
	date time.Time
	set  bool
}

// of returns started.Add(at). started must be the same in all calls.
func (d *lastDate) of(started *time.Time, at time.Duration) time.Time {
	if at != d.at || !d.set {
		d.convert(started, at)
	}
	return d.date
}

func (d *lastDate) convert(started *time.Time, at time.Duration) {
	*d = lastDate{at, started.Add(at), true}
}

// now returns the time that was last passed to Log.Advance, as a duration since the peer started.
func (c *logClock) now() time.Duration { return c.timeline.Now() }

// setWallAhead records how far the wall clock has been set forward since the peer started.
func (c *logClock) setWallAhead(ahead time.Duration) { c.wallAhead = ahead }

// instant converts t to a duration since the peer started.
func (c *logClock) instant(t time.Time) time.Duration { return timing.Bounded(t.Sub(c.started)) }

// byWall converts a wall-clock time that a user has given to a duration since the peer started. It
// compensates for any setting of the wall clock since then.
func (c *logClock) byWall(t time.Time) time.Duration { return c.instant(t.Round(0)) - c.wallAhead }

// oldestExpected returns the publication time of the oldest message that a reader of past messages
// can rely on getting. That is seven eighths of the retention time ago. Older messages may expire
// before backfill has fetched them.
func (c *logClock) oldestExpected() time.Duration { return c.now() - c.retain + c.retain/8 }

// dateEntry sets m.Published to the estimated publication time of e, and sets m.Late.
func (c *logClock) dateEntry(m *Message, e *Entry) {
	m.Published = c.lastEntry.of(&c.started, e.estimatedPublished())
	c.followWall(m)
	m.ahead -= e.Held
	m.Late = e.Flags&Delayed != 0
}

// dateMessage sets m.Published to the wall-clock time that corresponds to published, a duration
// since the peer started.
func (c *logClock) dateMessage(m *Message, published time.Duration) {
	m.Published = c.started.Add(published)
	c.followWall(m)
}

// followWall moves m.Published as far as the wall clock has been set forward.
func (c *logClock) followWall(m *Message) {
	if c.wallAhead != 0 {
		m.Published = m.Published.Round(0).Add(c.wallAhead) // setting the wall clock did not move the monotonic one
		m.ahead = c.wallAhead
	}
}
