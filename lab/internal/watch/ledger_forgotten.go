package watch

import (
	"time"

	"hearsay/internal/quantity"
)

// The Model remembers only Config.Messages messages, but a long partition can delay more than that. This file keeps the
// figures correct for the messages that the Model has forgotten.

// backlog counts one peer's missing deliveries of messages that the Model has evicted from its bounded history.
type backlog struct {
	lost, expired, pending int
	newest                 time.Time // when the newest pending message was published
}

// forget adds a message's missing deliveries to the peers' backlogs, just before the Model forgets the message.
func (led *ledger) forget(msg *message) {
	if !msg.confirmed {
		return
	}
	led.messages.markForgotten(msg.id)
	if msg.closed || msg.transient {
		return
	}
	led.measures.slowest = max(led.measures.slowest, led.sample(msg).took)
	led.expected.eachStanding(msg, func(p *place, _ *run, what standing) {
		a := &led.receiptsOf(p).forgotten
		switch {
		case what == isExpired, what == wasUnserved:
			a.expired++
		case what == isDue && led.expected.overdue(msg):
			a.lost++
		case what.missing(), what.unserved():
			a.pending++
			a.newest = later(a.newest, msg.publishedAt)
		}
	})
}

// deliveredForgotten counts a delivery at p of a message that the Model has already evicted. The message's state is
// unknown, so it cancels one of p's missing deliveries: a pending one if possible, else an expired one, else a lost
// one.
func (led *ledger) deliveredForgotten(p *place) {
	led.measures.delivered++
	got := led.receiptsOf(p)
	got.logged++
	switch a := &got.forgotten; {
	case a.pending > 0:
		a.pending--
	case a.expired > 0:
		a.expired--
	case a.lost > 0:
		a.lost--
	}
}

// backlog sums the missing deliveries at living peers, for the messages that the Model has already evicted.
func (led *ledger) backlog() (d quantity.Deliveries) {
	for _, p := range led.roster.all() {
		if !p.Alive {
			continue
		}
		a := &led.receiptsOf(p).forgotten
		d.Lost += a.lost
		d.Expired += a.expired
		if led.env.now.Sub(a.newest) > led.env.cfg.Retain {
			d.Expired += a.pending
		} else {
			d.Pending += a.pending
		}
	}
	return d
}
