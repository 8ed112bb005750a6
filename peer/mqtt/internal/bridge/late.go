package bridge

import (
	"time"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/peer/mqtt/internal/convert"
)

// This file keeps the retained messages at a third-party broker correct after this peer was paused or partitioned.
//
// While this peer is away, a standby peer runs the bridge and forwards newer retained messages.
// When this peer returns, it may reconnect before it has received those messages itself.
// It then resends its own older ones, and the broker retains whichever arrives last.
//
// The bridge's consumer group does not deliver the newer messages again, because the standby has acknowledged them.
// So the bridge resends every retained message that reaches this peer late: after the connection began, but published before it.

// lateMargin is added to a connection's start time when compareLate looks for messages that were published before it.
// A message from another peer can seem newer than it is. The cost is that a retained message from within the margin is sent twice.
const lateMargin = 2 * time.Second

// compareLate queues the retained messages that other peers published before this connection began, but that reached this peer later.
// The resync at the start of the connection has missed them. Call it on each tick.
func (c *bridgeConnection) compareLate() {
	if !c.comparesLate() || !c.comparison.Done() {
		return
	}
	s := c.bridge.gate
	var late []outgoing
	s.OnLoop(func(time.Time) {
		before := s.Core.Log.Instant(c.began) + lateMargin
		for _, v := range s.Table.Since(max(c.lateAfter, c.comparison.Until)) {
			if c.compared+len(late) >= bridging.MaxWindow { // The send window is full, so continue on the next tick.
				return
			}
			c.lateAfter = v.Revision
			if v.Replaced || v.Own || v.Published >= before {
				continue
			}
			if _, crosses := c.bridge.dialer.out.Map(v.Topic); crosses {
				m := s.Core.Log.MessageOf(v)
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

// leftToComparison reports whether the bridge must skip l, because l could overwrite a newer retained message at the broker.
// That applies to a retained message that is older than the connection and is not in the log, which would define its order.
// Nothing is lost: if l is still current, the resync of retained messages (the comparison) sends it.
func (c *bridgeConnection) leftToComparison(l *outgoing) bool {
	unordered := l.Kept && !l.compared && !convert.IsLogged(&l.Message)
	return unordered && c.comparesLate() && convert.AgeOf(&l.Message, c.began) > 0
}
