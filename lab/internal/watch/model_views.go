package watch

import (
	"time"

	"hearsay/lab/internal/fleet"
)

// This file has the Model's query methods. Most of them delegate to one of the Model's components.

// Apart reports whether a network partition separates peers a and b.
func (m *Model) Apart(a, b int) bool { return m.topology.apart(a, b) }

// Cut returns the sides of the network partition as groups of peer numbers. It is empty if there is no partition.
func (m *Model) Cut() [][]int { return m.topology.cut() }

// Parts returns the groups of running peers that reach one another over links.
func (m *Model) Parts() [][]int { return m.topology.components() }

// Meshed returns why the running peers do not form one healthy mesh, or "" if they do. It also returns the time of the last
// topology change.
func (m *Model) Meshed() (why string, since time.Time) {
	return m.topology.flaw(), m.topology.lastChange()
}

// Running counts the peers that live and are not paused.
func (m *Model) Running() (n int) { return m.roster.running() }

// Lives returns the lifetime of every peer process, sorted by start time. A restarted peer has several.
func (m *Model) Lives() (list []Life) { return m.roster.lives() }

// Totals adds up the peers' own counters, over all runs.
func (m *Model) Totals() Counters { return m.steady.totals() }

// Made returns the number of the newest injected fault that equals did, or 0. Call it right after Fleet.Do. The number keeps
// identifying that fault, even if the same fault is injected again.
func (m *Model) Made(did fleet.Fault) int { return m.faults.numberOf(did) }

// FaultNumber returns the fault of that number, or nil if it is not remembered.
func (m *Model) FaultNumber(number int) *Fault { return m.faults.at(number) }

// Fault returns the newest fault whose What field equals what, or nil. To track one specific fault, use Made and FaultNumber.
func (m *Model) Fault(what string) *Fault { return m.faults.named(what) }

// FaultTitle returns a fault's Title, as if the fault had affected only the given peers.
func (m *Model) FaultTitle(f *Fault, peers []int) string { return m.faults.title(f, peers) }

// FaultSubject names a fault's peers as its Title does.
func (m *Model) FaultSubject(f *Fault) string { return m.faults.subject(f, f.Peers) }

// Gathering reports whether more peers that join or leave may still become part of a fault.
func (m *Model) Gathering(f *Fault) bool { return m.faults.gathering(f) }

// Aftermath returns what is known about the recovery from a fault. It is final once the fault is Traced.
func (m *Model) Aftermath(f *Fault) Aftermath { return m.tracer.aftermath(f) }

// Account describes one message. The argument is the message's ID, a prefix of the ID, its trace ID, its text, or "last".
func (m *Model) Account(what string) (*Account, error) { return m.explainer.account(what) }

// Fates returns the delivery outcome of each message that the Model still remembers, the oldest first.
func (m *Model) Fates() (list []Fate) { return m.explainer.fates() }

// Late describes the deliveries that are missing although no fault prevents them. It returns "" if there are none.
func (m *Model) Late() string { return m.explainer.late() }

// Balances returns the lab's own message counts for each running peer, for comparison with that peer's counters.
func (m *Model) Balances() []Balance { return m.ledger.balances() }

// Wrong returns the incorrect deliveries: duplicates, deliveries out of order, and messages that no peer published.
func (m *Model) Wrong() (list []Event) {
	list = m.events.ofKinds(kindTwice, kindOrder, kindUnexpected)
	for i, e := range list {
		list[i].Text = m.roster.name(e.Peer) + " " + e.Text
	}
	return list
}

// Figures returns the lab's numbers as they are now.
func (m *Model) Figures() Figures {
	f := Figures{Gone: m.feed.goneMessages(), Churn: m.churn, Untold: m.missedEvents}
	m.topology.addFigures(&f)
	m.faults.addFigures(&f)
	m.steady.addFigures(&f)
	m.ledger.addFigures(&f)
	return f
}

// State returns everything that the web page shows.
func (m *Model) State() *State {
	s := m.Topology()
	s.Messages = m.explainer.newest(stateTrees)
	s.Discoveries = m.discoveries.last(stateDiscoveries)
	s.Faults, s.Heals = m.faults.last(stateFaults, stateHeals)
	m.tracer.describe(s.Faults)
	s.Answers = m.answers.last(maxAnswers)
	s.Events = m.events.last(stateEvents)
	return s
}

// Topology returns a State without the history lists, such as messages, faults and events.
func (m *Model) Topology() *State {
	s := &State{At: millis(m.env.now), Cut: m.Cut(), Figures: m.Figures(), Workload: m.answers.current()}
	s.Peers = m.topology.viewPeers()
	s.Links = m.topology.viewLinks()
	m.feed.addSent(s)
	return s
}

// Flush returns what has changed since the last call, or nil if nothing has.
func (m *Model) Flush(now time.Time) *Batch {
	m.begin(now)
	m.settle(now)
	// Force the lazy computation of the connected components, because their history records only computed results.
	m.topology.components()
	b := &Batch{State: State{At: millis(now)}}
	b.Messages = m.feed.changedMessages()
	b.Events = m.events.takeUnsent()
	b.Discoveries = m.discoveries.changed()
	b.Faults, b.Heals = m.faults.changed()
	m.tracer.describe(b.Faults)
	m.answers.addToBatch(b)
	m.feed.addTopology(b)
	m.feed.addMeasures(b, now, m.Figures)
	return m.feed.finish(b, now)
}

// settle stops tracking the messages for which no more deliveries or spans are expected. It also tells the faultLog
// when a message has reached all peers after a fault.
func (m *Model) settle(now time.Time) { m.ledger.settle(now, m.faults.flowed) }
