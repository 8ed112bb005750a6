package watch

import (
	"time"

	"hearsay/lab/fleet"
)

// This file has the questions that a Model answers. Most belong to one part.

// Apart reports whether the network between two peers is cut.
func (m *Model) Apart(a, b int) bool { return m.topology.apart(a, b) }

// Cut is the sides of the network as people write them: groups of numbers. A whole network has none.
func (m *Model) Cut() [][]int { return m.topology.cut() }

// Parts returns the groups of running peers that reach one another over links.
func (m *Model) Parts() [][]int { return m.topology.components() }

// Meshed says why the running peers are not one good mesh, or nothing if they are, and when that changed last.
func (m *Model) Meshed() (why string, since time.Time) {
	return m.topology.flaw(), m.topology.lastChange()
}

// Running counts the peers that live and are not paused.
func (m *Model) Running() (n int) { return m.roster.running() }

// Lives returns the runs of all peers, in the order of their starts.
func (m *Model) Lives() (list []Life) { return m.roster.lives() }

// Totals adds up the peers' own counters, over all runs.
func (m *Model) Totals() Counters { return m.steady.totals() }

// Made returns the number of the newest fault that the fleet made as did, or 0. Call it right after Fleet.Do: the number
// stays with that fault, even if the same is done again.
func (m *Model) Made(did fleet.Fault) int { return m.faults.numberOf(did) }

// FaultNumber returns the fault of that number, or nil if it is not remembered.
func (m *Model) FaultNumber(number int) *Fault { return m.faults.at(number) }

// Fault is the newest fault that people write like that, or nil. To follow one fault, use Made and FaultNumber.
func (m *Model) Fault(what string) *Fault { return m.faults.named(what) }

// Aftermath returns what is known so far of how the mesh took a fault.
func (m *Model) Aftermath(f *Fault) Aftermath { return m.faults.aftermath(f) }

// Account tells of a message: by its ID or the beginning of one, its trace's ID, its text, or last.
func (m *Model) Account(what string) (*Account, error) { return m.explainer.account(what) }

// Fates returns what has become of each message that is remembered, the oldest first.
func (m *Model) Fates() (list []Fate) { return m.explainer.fates() }

// Late says which deliveries are missing that nothing keeps from being made, or nothing.
func (m *Model) Late() string { return m.explainer.late() }

// Balances returns one for each peer that is running, from the messages that are remembered.
func (m *Model) Balances() []Balance { return m.ledger.balances() }

// Wrong are the deliveries that should not have been: twice, out of order, or of what no peer published.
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

// State returns all that a page shows.
func (m *Model) State() *State {
	s := m.Topology()
	s.Messages = m.explainer.newest(stateTrees)
	s.Discoveries = m.discoveries.last(stateDiscoveries)
	s.Faults, s.Heals = m.faults.last(stateFaults, stateHeals)
	s.Answers = m.answers.last(maxAnswers)
	s.Events = m.events.last(stateEvents)
	return s
}

// Topology is a State without the lists that only grow.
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
	m.topology.components() // their history has only those that were worked out
	b := &Batch{State: State{At: millis(now)}}
	b.Messages = m.feed.changedMessages()
	b.Events = m.events.takeUnsent()
	b.Discoveries = m.discoveries.changed()
	b.Faults, b.Heals = m.faults.changed()
	m.answers.tell(b)
	m.feed.addTopology(b)
	m.feed.addMeasures(b, now, m.Figures)
	return m.feed.finish(b, now)
}

// settle closes the messages of which nothing more is expected. The faults learn from it that messages flow again.
func (m *Model) settle(now time.Time) { m.ledger.settle(now, m.faults.flowed) }
