package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// A visitor is a node that the lab did not start. It has a place, so that it is drawn and has a side. It reports nothing
// itself: its links are those that its neighbors report, and no delivery is expected of it.

// Visitors takes what the fleet knows of its visitors.
func (m *Model) Visitors(now time.Time, list []fleet.Peer) {
	for _, told := range list {
		p := m.place(told.Number)
		if p == nil || told.Run < p.Run {
			continue
		}
		p.Visitor = true
		p.Name = told.Name
		if told.Run > p.Run {
			m.arrived(now, p, told)
		}
		if p.Alive && !told.Alive {
			m.finish(p, now, "left")
			m.relinkTo(p)
			m.note(Event{At: now, Kind: string(fleet.Ended), Peer: p.Number, Text: "has left: no peer has a link with it"})
		}
		p.Addr = told.Addr
		p.said.at = now // no answer of its own is awaited
		m.moveBeside(now, p, told.Beside)
	}
}

func (m *Model) arrived(now time.Time, p *place, told fleet.Peer) {
	m.started(p, told.Run, told.Started)
	if r, taken := m.runs[told.ID]; !taken || r.number >= fleet.FirstVisitor {
		m.identify(p, told.ID)
	}
	m.relinkTo(p)
	m.note(Event{At: now, Kind: string(fleet.Started), Peer: p.Number, Text: "joined: the lab did not start it"})
}

// moveBeside follows the fleet, which places a visitor that comes during a cut.
func (m *Model) moveBeside(now time.Time, p *place, beside int) {
	p.Beside = beside
	if n := m.network.last(); n.Cut() && n.Beside[p.Number] != beside {
		m.network.add(now, n.WithBeside(p.Number, beside))
		m.relinkTo(p)
		m.shaken(now)
	}
}

// relinkTo works out the links of a visitor again. It has no ends of its own.
func (m *Model) relinkTo(visitor *place) {
	for _, q := range m.places {
		if q.seen {
			m.relink(visitor.Number, q.Number)
		}
	}
}

// mirror is a visitor's end of the link that a peer reports, and whether the link is with the visitor's present run.
func (m *Model) mirror(visitor, peer *place) (*end, bool) {
	e := peer.ends[visitor.ID]
	if e == nil || !visitor.Alive {
		return nil, false
	}
	return &end{out: !e.out, eager: e.eager, since: e.since}, true
}

// fromVisitor reports whether a visitor published the message. Then only its deliveries tell of it.
func (m *Model) fromVisitor(msg *message) bool {
	p := m.known(msg.origin.number)
	return p != nil && p.Visitor
}

// linkedOnItsSide reports whether a peer on a visitor's side has a link with it.
func (m *Model) linkedOnItsSide(visitor *place) bool {
	return slices.ContainsFunc(m.places, func(q *place) bool {
		return q.ends[visitor.ID] != nil && !m.Apart(visitor.Number, q.Number)
	})
}

// unlinked says that a visitor has no link although a peer on its side could take one, and why. Otherwise it is empty.
// It also speaks of one that has left during this cut, because no peer would see that one start again.
func (m *Model) unlinked(p *place) string {
	if !p.Visitor || m.linkedOnItsSide(p) || !p.Alive && !m.leftDuringCut(p) {
		return ""
	}
	i := slices.IndexFunc(m.places, func(q *place) bool {
		return q.running() && !q.Visitor && !q.unreachable() && !m.Apart(p.Number, q.Number)
	})
	switch {
	case i < 0:
		return ""
	case !m.network.last().Cut():
		return p.called() + " has no link: it has ended, or has not dialled again yet"
	}
	return p.called() + " has no link: it has ended, or knows no peer on its side of the cut (its --join needs one, such as " +
		m.places[i].called() + ")"
}

func (m *Model) leftDuringCut(visitor *place) bool {
	n, last := m.network.last(), visitor.current()
	return n.Cut() && last != nil && (n.Names(visitor.Number) || last.ended.After(m.network[len(m.network)-1].from))
}

// visitorIsRoot reports whether peers follow a visitor, which does not say itself what it takes for the root.
func (m *Model) visitorIsRoot(visitor *place) bool {
	return m.linkedOnItsSide(visitor) && slices.ContainsFunc(m.places, func(q *place) bool {
		return q.running() && q.root != "" && q.root == visitor.ID
	})
}
