package mqtt

import (
	"bytes"
	"time"

	"hearsay/peer/internal/sessions"
	"hearsay/peer/internal/values"
	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/node"
	"hearsay/peer/wire"
)

// bridgeOpening is for how long after CONNECT a bridge's retained messages count as those that its broker has stored.
const bridgeOpening = 2 * time.Second

// bridgeState matches the one topic under $SYS that a client may publish to, as in Mosquitto.
var bridgeState, _ = wire.ParseFilter("$SYS/broker/connection/+/state")

// bridge is a connection of another broker. Whenever it connects, each side sends the other all its retained messages. So two
// that differ would change places, unless this side decides.
type bridge struct {
	is      bool
	resumed bool
	left    time.Duration // when its session was last written, in the table's time
}

// isBridge knows one of MQTT 5, which has no flag for that, by its will.
func isBridge(l *packet.Login) bool {
	return l.Bridge || l.Will != nil && bridgeState.Match(l.Will.Topic)
}

func (b *bridge) noteRecord(r *sessions.Record, written time.Duration) {
	if !r.Mirror && (!b.resumed || written > b.left) {
		b.resumed = true
		b.left = written
	}
}

// judgeStored compares a bridge's retained message with the topic's value. It is dropped if it is that value, or that was set
// while the bridge was away. It goes back to the bridge if it replaces a value that is on its way there.
func (c *client) judgeStored(post *node.Post) (drop, echo bool) {
	s := c.server
	if !c.bridge.is || !post.Keep || bridgeState.Match(post.Topic) || time.Since(c.acceptedAt) > bridgeOpening {
		return false, false
	}
	s.onLoop(func(time.Time) {
		v := s.table.Get(post.Topic)
		if v == nil {
			return
		}
		c.outbound.mu.Lock()
		goesThere := c.outbound.filters.selects(post.Topic) && values.Header(v.Headers, headerClient) != c.hash
		c.outbound.mu.Unlock()
		earlier := v.Published < c.writer.Began
		newer := goesThere && c.bridge.resumed && v.Published > c.bridge.left
		drop = earlier && (newer || bytes.Equal(v.Text, post.Text) && v.TTL == 0)
		echo = earlier && goesThere && !v.Deleted()
	})
	return drop, echo
}
