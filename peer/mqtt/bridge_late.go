package mqtt

import (
	"time"

	"hearsay/internal/core/mqtt/bridging"
)

// This file keeps a foreign broker's retained messages correct after this peer has been paused or partitioned.
//
// Such a peer takes the bridge back before it has the values that another peer has bridged in the meantime. Its comparison then
// overwrites those values at the broker, which has no versions. The consumer group does not deliver the newer values again, because
// the other peer has acknowledged them. But they were all published before this connection began, so the bridge can recognize them by
// their time and send them again.

// lateMargin is added to the start time of a connection, because a value from another peer can seem newer than it is. A value that
// another peer publishes within the margin is sent twice.
const lateMargin = 2 * time.Second

// compareLate sends the values that were published before the connection began, and that have entered the table since. Call it each tick.
func (c *bridgeConnection) compareLate() {
	if !c.comparesLate() || !c.comparison.done() {
		return
	}
	s := c.bridge.gate
	var late []outgoing
	s.onLoop(func(time.Time) {
		before := s.core.Log.Instant(c.began) + lateMargin
		for _, v := range s.table.Since(max(c.lateAfter, c.comparison.until)) {
			if c.compared+len(late) >= bridging.MaxWindow { // The next tick continues.
				return
			}
			c.lateAfter = v.Revision
			if v.Replaced || v.Own || v.Published >= before {
				continue
			}
			if _, crosses := c.bridge.dialer.out.Map(v.Topic); crosses {
				m := s.core.Log.MessageOf(v)
				m.Current = true
				late = append(late, outgoing{Message: m, compared: true})
			}
		}
	})
	for _, l := range late {
		c.window.Add(l, l.Topic)
		c.compared++
	}
}

func (c *bridgeConnection) comparesLate() bool {
	return !c.far.Hearsay && c.far.Retains && len(c.bridge.dialer.out) > 0
}

// leftToComparison reports whether the bridge must skip a retained message. That is so if the message is older than the connection and
// is not in the log. Such a message has no defined order, so it could overwrite a newer value of its topic. If it is still the topic's
// value, a comparison sends it.
func (c *bridgeConnection) leftToComparison(l *outgoing) bool {
	unordered := l.Kept && !l.compared && !isLogged(&l.Message)
	return unordered && c.comparesLate() && ageOf(&l.Message, c.began) > 0
}
