package journal

import (
	"time"

	"hearsay/peer/internal/loss"
)

// logClock converts between the times of a log, which count from the start of its peer, and those of the machine. It does not run:
// the present is what the log was last told.
type logClock struct {
	started   time.Time      // what the log's times count from
	retain    time.Duration  // for how long messages are kept
	wallAhead time.Duration  // how far the machine's clock is ahead of the log's, since it was set
	evidence  *loss.Evidence // has the present
}

// now is the time that the log was last told.
func (c *logClock) now() time.Duration { return c.evidence.Now() }

// instant converts a time of the wall clock to one of the log.
func (c *logClock) instant(t time.Time) time.Duration { return loss.Bounded(t.Sub(c.started)) }

// byWall converts a time that a user has named, by the machine's clock as it is set now.
func (c *logClock) byWall(t time.Time) time.Duration { return c.instant(t.Round(0)) - c.wallAhead }

// oldestExpected is when the oldest message was published that a reader of history can count on. Older ones may expire while
// they are copied.
func (c *logClock) oldestExpected() time.Duration { return c.now() - c.retain + c.retain/8 }

// dateEntry says when a message of the log was published, by the best guess, and whether it is late.
func (c *logClock) dateEntry(m *Message, e *Entry) {
	c.dateMessage(m, e.guess())
	m.ahead -= e.Held
	m.Late = e.Flags&HeldBack != 0
}

// dateMessage says when a message was published, by the machine's clock.
func (c *logClock) dateMessage(m *Message, published time.Duration) {
	m.Published = c.started.Add(published)
	if c.wallAhead != 0 {
		m.Published = m.Published.Round(0).Add(c.wallAhead) // the monotonic clock was not set
		m.ahead = c.wallAhead
	}
}
