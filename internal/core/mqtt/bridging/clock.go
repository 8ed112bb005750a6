package bridging

import (
	"strconv"
	"strings"
	"time"

	"hearsay/internal/core/log/timing"
)

// maxTime limits the times that the other end may state, so that no sum overflows. A message that
// expires later than this keeps its Message Expiry Interval.
const maxTime = timing.Century / 2

// Clock converts the times of the other end of one connection, by the rule that links have. Each
// end counts from a moment of its own choice, so their wall clocks do not matter.
//
// The ends exchange readings in milliseconds, of the form "SHOWN AFTER". SHOWN is the sender's time.
// AFTER is a time of the receiver that has certainly passed: the receiver's last SHOWN, plus the
// time since that arrived. The first reading of a connection has no AFTER.
//
// The zero value is ready to use.
type Clock struct {
	hasReading bool
	shown      time.Duration // shown is the other end's last SHOWN.
	cameAt     time.Duration // cameAt is when that reading arrived.

	hasOffset bool
	offset    time.Duration // offset is a lower bound on our time minus the other end's time.
}

// Reading returns the reading to send at the time now.
func (c *Clock) Reading(now time.Duration) string {
	if !c.hasReading {
		return FormatTime(now)
	}
	return FormatTime(now) + " " + FormatTime(c.shown+now-c.cameAt)
}

// Take handles a reading that has arrived at the time now, and reports whether it is valid.
func (c *Clock) Take(now time.Duration, reading string) bool {
	first, second, _ := strings.Cut(reading, " ")
	shown, valid := parseTime(first)
	if !valid {
		return false
	}
	c.hasReading = true
	c.shown = shown
	c.cameAt = now
	if sentAfter, valid := parseTime(second); valid {
		if !c.hasOffset {
			c.offset = timing.LongAgo
		}
		c.hasOffset = true
		c.offset = timing.TightenOffset(c.offset, sentAfter, shown, now)
	}
	return true
}

// TimeLeft returns how long it is at least from now until expiry, which the other end has written
// with FormatTime. The second result is false if that is unknown.
func (c *Clock) TimeLeft(now time.Duration, expiry string) (left time.Duration, known bool) {
	if !c.hasOffset {
		return 0, false
	}
	at, valid := parseTime(expiry)
	return at + c.offset - now, valid
}

// FormatTime returns the text of one of our times.
func FormatTime(t time.Duration) string { return strconv.FormatInt(t.Milliseconds(), 10) }

func parseTime(text string) (t time.Duration, valid bool) {
	ms, err := strconv.ParseInt(text, 10, 64)
	if err != nil || ms > maxTime.Milliseconds() || ms < -maxTime.Milliseconds() {
		return 0, false
	}
	return time.Duration(ms) * time.Millisecond, true
}
