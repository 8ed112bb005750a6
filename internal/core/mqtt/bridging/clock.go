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

const (
	// quickRoundTrip is the longest round trip whose bounds need no further exchange. It is a guess
	// at the error that a TTL of a second or two can bear.
	quickRoundTrip = 100 * time.Millisecond
	// maxSlowAnswers limits the slow readings that one end answers in a connection. On a line that
	// stays slow, only the pings carry readings after that.
	maxSlowAnswers = 8
	// busyFor is how long each ping carries a reading, after the connection has begun or has carried a
	// message with a TTL.
	busyFor = time.Minute
	// idleReadingEvery is how often a ping carries one otherwise, since a line may be paid by the byte.
	// Clocks that differ by 100 ppm drift apart by 60 ms in that time.
	idleReadingEvery = 10 * time.Minute
)

// Clock converts the times of the other end of one connection, by the rule that links have. Each
// end counts from a moment of its own choice, so their wall clocks do not matter.
//
// The ends exchange readings in milliseconds, of the form "SHOWN AFTER". SHOWN is the sender's time.
// AFTER is a time of the receiver that has certainly passed: the receiver's last SHOWN, plus the
// time since that arrived. The first reading of a connection has no AFTER.
//
// An end's bound is too low by the delay of its own fastest reading that has been answered, and
// messages expire that much too early. For example, if CONNACK is delayed by 3 s, the far end would
// drop each message with a TTL of 2 s. So an end answers each reading immediately, up to and
// including the first whose round trip was quick. That reading makes its own bound tight, and the
// answer makes the other end's bound tight. A later stall does not loosen them.
//
// The zero value is ready to use.
type Clock struct {
	hasReading bool
	shown      time.Duration // shown is the other end's last SHOWN.
	cameAt     time.Duration // cameAt is when that reading arrived.

	hasOffset bool
	offset    time.Duration // offset is a lower bound on our time minus the other end's time.

	settled     bool // settled is true once a reading has had a quick round trip.
	slowAnswers int  // slowAnswers counts the slow readings that were to be answered.
	answerDue   bool // answerDue is true if the last reading was to be answered.

	usedAt   time.Duration // usedAt is when a message with a TTL last crossed, in either direction.
	pingedAt time.Duration // pingedAt is when a ping last carried a reading.
}

// Ping reports whether a ping that is sent or answered at the time now is to carry a reading.
func (c *Clock) Ping(now time.Duration) bool {
	isIdle := now-c.usedAt > busyFor
	if isIdle && now-c.pingedAt < idleReadingEvery {
		return false
	}
	c.pingedAt = now
	return true
}

// Expiry returns the expiry to state for a message that has the time left.
func (c *Clock) Expiry(now, left time.Duration) string {
	c.usedAt = now
	return FormatTime(now + left)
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
	quick := false
	if sentAfter, valid := parseTime(second); valid {
		quick = now-sentAfter <= quickRoundTrip
		if !c.hasOffset {
			c.offset = timing.LongAgo
		}
		c.hasOffset = true
		c.offset = timing.TightenOffset(c.offset, sentAfter, shown, now)
	}
	c.planAnswer(quick)
	return true
}

func (c *Clock) planAnswer(quick bool) {
	switch {
	case c.settled:
		c.answerDue = false
	case quick:
		c.settled = true
		c.answerDue = true
	case c.slowAnswers < maxSlowAnswers:
		c.slowAnswers++
		c.answerDue = true
	default:
		c.answerDue = false
	}
}

// AnswerDue reports whether to answer the last valid reading immediately, with a new reading.
func (c *Clock) AnswerDue() bool { return c.answerDue }

// TimeLeft returns how long it is at least from now until expiry, which the other end has written
// with Expiry. The second result is false if that is unknown.
func (c *Clock) TimeLeft(now time.Duration, expiry string) (left time.Duration, known bool) {
	c.usedAt = now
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
