package watch

import (
	"time"

	"hearsay/lab/quantity"
	"hearsay/peer/wire"
)

// The model remembers Config.Messages messages. This file keeps the figures true beyond that: a long cut can hold up more.

// arrears counts the forgotten messages that one run of a peer lacks.
type arrears struct {
	lost, expired, pending int
	newest                 time.Time // when the newest pending one was published
}

// forget keeps what the figures need of a message that is about to be forgotten.
func (m *Model) forget(msg *message) {
	if !msg.sure {
		return
	}
	m.messages.markForgotten(msg.id)
	if msg.closed || msg.transient {
		return
	}
	m.measures.slowest = max(m.measures.slowest, m.sample(msg).took)
	m.stand(msg, func(p *place, _ *run, what standing) {
		a := &p.forgotten
		switch {
		case what == isExpired, what == wasUnserved:
			a.expired++
		case what == isDue && m.overdue(msg):
			a.lost++
		case what.missing(), what.unserved():
			a.pending++
			a.newest = later(a.newest, msg.said)
		}
	})
}

// deliveredForgotten counts a peer's delivery of a message that is forgotten.
func (m *Model) deliveredForgotten(p *place) {
	m.measures.delivered++
	p.holds++
	switch a := &p.forgotten; {
	case a.pending > 0:
		a.pending--
	case a.expired > 0:
		a.expired--
	case a.lost > 0:
		a.lost--
	}
}

// markForgotten notes that a message is forgotten, and with it the earlier ones of its publisher. Beyond maxOrigins
// publishers all marks are dropped: a late delivery then looks like a new message.
func (l *ledger) markForgotten(id string) {
	origin, seq, err := wire.ParseMessageID(id)
	if err != nil {
		return
	}
	if l.forgottenUpTo == nil || len(l.forgottenUpTo) > maxOrigins {
		l.forgottenUpTo = map[wire.Origin]uint64{}
	}
	l.forgottenUpTo[origin] = max(l.forgottenUpTo[origin], seq)
}

// forgot reports whether the ID is that of a message that was forgotten.
func (l *ledger) forgot(id string) bool {
	if len(l.forgottenUpTo) == 0 || l.byID[id] != nil {
		return false
	}
	origin, seq, err := wire.ParseMessageID(id)
	return err == nil && seq <= l.forgottenUpTo[origin]
}

// arrears returns what living peers lack of the messages that are forgotten.
func (m *Model) arrears() (d quantity.Deliveries) {
	for _, p := range m.places {
		if !p.Alive {
			continue
		}
		d.Lost += p.forgotten.lost
		d.Expired += p.forgotten.expired
		if m.now.Sub(p.forgotten.newest) > m.cfg.Retain {
			d.Expired += p.forgotten.pending
		} else {
			d.Pending += p.forgotten.pending
		}
	}
	return d
}
