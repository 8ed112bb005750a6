package oracle

import "time"

// This file tracks which start of the group each peer can have heard of.

// groupNews is another peer's earlier start of the group, which may still be in flight.
type groupNews struct {
	since  time.Duration // When the other peer came into reach.
	before int           // The value of groupFrom without the news.
}

// Admit records that the peer has admitted a member of the group. If it has heard of no start of the
// group, it has written one.
func (m *Machine) Admit() {
	m.hasAdmitted = true
	if m.groupFrom > len(m.oracle.events) {
		m.groupStart = &Message{publisher: m, sentAt: m.oracle.now()}
	}
	m.groupFrom = min(m.groupFrom, len(m.oracle.events))
	m.groupNews.before = min(m.groupNews.before, len(m.oracle.events))
	m.shareGroupStart()
}

// shareGroupStart gives the start that m knows to each peer in reach that knows only a later one.
func (m *Machine) shareGroupStart() {
	for _, other := range m.oracle.machines {
		if m.reaches(other) && m.groupFrom < other.groupFrom {
			other.groupNews = groupNews{since: m.oracle.now(), before: other.groupFrom}
			other.groupFrom = m.groupFrom
		}
	}
}

// dropGroupNewsInFlight takes back the starts that a narrow line cannot be expected to have carried yet.
func (o *Oracle) dropGroupNewsInFlight() {
	for _, m := range o.machines {
		news := m.groupNews
		if o.now()-news.since < o.transfer(o.urgentBytes(), news.since) {
			m.groupFrom = news.before
		}
	}
}
