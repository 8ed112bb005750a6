package mqtt

import (
	"time"

	"hearsay/internal/core/mqtt/bridging"
)

// This file keeps a foreign broker's retained messages right when this peer has been paused or partitioned.
//
// Such a peer takes the bridge back before it has the values that another holder has sent meanwhile. Its comparison then overwrites
// them at the broker, which knows no versions. The group does not bring the newer values again, because the other holder has
// acknowledged them. But they were all published before this connection began, and the bridge recognizes them by that.

// lateMargin is added to the beginning of a connection, because a value from another peer can seem younger than it is. A value that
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

// leftToComparison reports whether a value must be skipped, because it is from before the connection and is in no order with the log.
// It could follow a newer value of its topic. If it is still the topic's value, a comparison sends it.
func (c *bridgeConnection) leftToComparison(l *outgoing) bool {
	unordered := l.Kept && !l.compared && !isLogged(&l.Message)
	return unordered && c.comparesLate() && ageOf(&l.Message, c.began) > 0
}
