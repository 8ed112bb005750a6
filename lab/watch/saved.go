package watch

import (
	"cmp"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// With data folders, a message that was acknowledged is owed to a peer and not only to one of its runs: a peer that has started
// again must get those that none of its runs had. Such a message does not die with its publisher. It waits on that disk.

// saved takes the acknowledgement of a message that is on its publisher's disk.
func (m *Model) saved(e *fleet.Event) {
	m.saves = true
	if m.messages.forgot(e.Message.ID) {
		return
	}
	msg := m.message(e.Message.ID, e.At)
	msg.saved = true
	m.messages.touch(msg, e.At)
}

// recovered takes word that a peer has a message from before its start. It counts as a delivery if no earlier run had it.
func (m *Model) recovered(e *fleet.Event) {
	p := m.known(e.Peer)
	msg := m.messages.byID[e.Message.ID]
	if p == nil || msg == nil || msg.transient {
		return
	}
	m.noteValue(p, msg)
	if msg.restoredBy == nil {
		msg.restoredBy = map[int]int{}
	}
	msg.restoredBy[p.Number] = cmp.Or(e.Run, p.Run)
	newcomer := len(p.runs) == 0 || p.runs[0].began.After(msg.said)
	if newcomer || msg.origin.number == p.Number || msg.runWithIt(p) != nil {
		return
	}
	h := m.hop(msg, runRef{p.Number, e.Run})
	h.recovered = true
	h.drop = ""
	h.how = howCatchUp
	h.at = e.At
	h.links = e.Message.Hops
	m.measures.delivered++
	m.measures.slowest = max(m.measures.slowest, msg.since(e.At)) // the message may be in the figures already
	m.messages.touch(msg, e.At)
}

// deliveredAgain takes the delivery of a message that is older than the peer's run, and reports whether it was one. A program of
// another system prints such messages when it resumes.
func (m *Model) deliveredAgain(p *place, msg *message, e *fleet.Event) bool {
	r := p.current()
	if !m.saves || r == nil || !msg.told || msg.transient {
		return false
	}
	early := e.Run > r.number // a container may print before the fleet has told of its start
	older := r.number > 1 && r.began.Sub(msg.said) > m.startDoubt()
	if !early && !older {
		return false
	}
	if msg.origin.number == p.Number || msg.runWithIt(p) != nil {
		m.measures.duplicated++
		m.note(Event{At: e.At, Kind: kindTwice, Peer: e.Peer, Text: "delivered " + quantity.Quote(msg.text, 40) + " again after its restart"})
		return true
	}
	m.checkOrder(p, msg, e)
	m.recovered(e)
	return true
}

// startDoubt is how much older than its run a message may be that a peer rightly delivers as a new one.
func (m *Model) startDoubt() time.Duration {
	if m.foreign {
		return 0 // it resumes, so it has no such line to draw
	}
	return newborn
}

// runWithIt is the first run of a peer that had the message, or nil.
func (msg *message) runWithIt(p *place) *run {
	for i := range p.runs {
		if h := msg.hopTo(runRef{p.Number, p.runs[i].number}); h != nil && h.delivery() {
			return &p.runs[i]
		}
	}
	return nil
}

// owedAfterRestart says how a peer stands to a saved message, if the peer has started again since. Otherwise r is nil.
func (m *Model) owedAfterRestart(msg *message, p *place) (r *run, what standing) {
	r = p.current()
	if !msg.saved || r == nil || p.Visitor || !r.began.After(msg.said) || p.runs[0].began.After(msg.said) || msg.origin.number == p.Number {
		return nil, notOwed
	}
	if had := msg.runWithIt(p); had != nil {
		return had, hasIt
	}
	switch {
	case !r.ended.IsZero():
		return r, wasDue
	case m.superseded(msg, p, r):
		return r, lostToValue
	case p.unreachable():
		return r, isUnserved
	}
	return r, isDue
}

// owedOnReturn reports whether a peer that is down, and lacks a message, would be owed it if it started now.
func (m *Model) owedOnReturn(msg *message, p *place) bool {
	if !msg.saved || p.Alive || p.Visitor || len(p.runs) == 0 || p.runs[0].began.After(msg.said) || p.unreachable() {
		return false
	}
	tooOld := m.now.Sub(msg.said) > m.cfg.Retain || msg.deadAt(m.now)
	evicted := m.messages.saidBetween(msg, m.now) > float64(m.cfg.RetainBytes)*keptFor
	return !tooOld && !evicted && !m.replaced(msg)
}

// reopenFor has the saved messages looked at again that a peer lacks which has just started again.
func (m *Model) reopenFor(p *place, at time.Time) {
	l := &m.messages
	if m.nodes {
		for _, msg := range l.order {
			m.reopen(msg)
		}
	}
	if !m.saves || len(p.runs) < 2 {
		return
	}
	for _, msg := range l.order {
		if _, what := m.owedAfterRestart(msg, p); what != isDue {
			continue
		}
		l.touch(msg, at)
		if msg.closed {
			msg.closed = false
			l.open = append(l.open, msg)
		}
	}
	slices.SortFunc(l.open, func(a, b *message) int { return a.number - b.number })
	l.unsettle() // its own messages can be had again
}

// lastReturn is when a saved message could first reach a peer again: the later of its start and the publisher's.
func (m *Model) lastReturn(msg *message, p *place) (at time.Time) {
	by := m.known(msg.origin.number)
	if !msg.saved || by == nil {
		return at
	}
	if !by.Alive && !m.holders(msg).any {
		return m.now
	}
	if !msg.heard() {
		at = by.Started
	}
	return later(at, p.Started)
}

// onDisk says why a peer lacks a saved message that no running peer has, or nothing.
func (m *Model) onDisk(msg *message) string {
	if !msg.saved || m.holders(msg).any {
		return ""
	}
	return "it is on the disk of " + m.sayer(msg) + ", which is down"
}
