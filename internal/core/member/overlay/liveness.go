package overlay

import (
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

const (
	// pingEvery and SilentFor are why we notice a silent death within about three seconds: a busy peer may miss one
	// ping, but not two.
	pingEvery = time.Second
	SilentFor = 3 * time.Second
)

// pingAll asks all links for a sign of life at one time, so that an idle peer wakes once a second.
func (o *Overlay) pingAll() {
	o.set(pingTimer, pingEvery)
	o.forgetAnswers()
	o.judgeLine()
	for _, c := range o.conns {
		if c.state == up {
			o.ping(c)
			c.backlog.onPingSent(c.nonce)
		}
	}
}

func (o *Overlay) ping(c *conn) {
	o.nonce++
	c.nonce, c.pinged = o.nonce, o.now
	slots := o.Slots()
	if o.stopping {
		slots = wire.Slots{}
		c.warned = true
	}
	o.send(c, wire.AppendPing(nil, wire.Ping{Nonce: o.nonce, Slots: slots}))
	o.effect(Effect{Action: Asked, Conn: c.id})
}

// onPing answers. A peer that has no slots at all is about to stop: this is the last chance to learn what it has.
func (o *Overlay) onPing(c *conn, p *wire.Ping) {
	was := c.stopping()
	c.slots = p.Slots
	o.pong(c, p)
	o.effect(Effect{Action: Answers, Conn: c.id, Leaves: c.stopping()})
	switch {
	case !c.stopping() || was:
	case o.cfg.SendOnly:
		o.close(c, wire.ReasonGoodbye) // its one link should be to a peer that stays
	default:
		o.ping(c)
	}
}

// pong answers a ping. If we are about to stop, the far side learns that first, or it would rely on us for its messages.
func (o *Overlay) pong(c *conn, p *wire.Ping) {
	if o.stopping && !c.warned {
		o.ping(c)
	}
	o.send(c, wire.AppendPong(nil, wire.Pong{Nonce: p.Nonce}))
}

func (c *conn) stopping() bool { return c.slots == wire.Slots{} }

// onPong measures the round trip, smoothed as TCP does it (RFC 6298 section 2.3).
func (o *Overlay) onPong(c *conn, p *wire.Pong) {
	c.backlog.onPong(p.Nonce)
	if c.pinged.IsZero() || p.Nonce != c.nonce {
		return
	}
	// Of two that stop, the one with the higher ID waits for the other.
	o.effect(Effect{Action: Answered, Conn: c.id, Leaves: c.stopping() && c.peer < o.cfg.ID})
	rtt := o.now.Sub(c.pinged)
	c.pinged = time.Time{}
	c.backlog.onRoundTrip(rtt)
	if c.rtt == 0 {
		c.rtt = rtt
	} else {
		c.rtt += (rtt - c.rtt) / 8
	}
}

// lateAfter is how late Advance must come to count. A busy machine with two cores stays below that, a paused process does
// not.
const lateAfter = 200 * time.Millisecond

// late notes that Advance came late. The time in which we did not run does not count against others: what they said
// meanwhile waits in the sockets, unread.
func (o *Overlay) late(by time.Duration) {
	o.counts.limit("late")
	for _, c := range o.conns {
		c.heard = earlier(c.heard.Add(by), o.now)
		c.deadline = c.deadline.Add(by)
	}
	if !o.IsRoot() {
		o.root.heard = earlier(o.root.heard.Add(by), o.now)
		o.timers[rootTimer] = o.timers[rootTimer].Add(by)
	}
}

// patience is how long a link may be silent.
func (o *Overlay) patience() time.Duration {
	if planted.On(planted.NeverNotice) {
		return time.Hour
	}
	return SilentFor
}
