package watch

import (
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/peertime"
	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

// This file defines the order in which the parts of the Model learn that a peer or a link has appeared or disappeared. The
// roster is first, then the topology. After each change, the faultLog checks whether a recovery has finished.

// Peers updates the Model from the fleet's list of peers. For a run that is already known, it takes only the fields that never
// change, because the list may be older than events that have arrived since.
func (m *Model) Peers(now time.Time, list []fleet.Peer) {
	m.begin(now)
	for _, listed := range list {
		p := m.roster.takeName(listed)
		if p == nil {
			continue
		}
		if c := p.current(); listed.Run > 0 && (c == nil || listed.Run > c.number) {
			m.startedAs(p, listed.Run, listed.ID, listed.Started)
			m.roster.takeLiveness(p, listed, now)
			if listed.Paused {
				m.paused(p, now)
			}
		}
		if c := p.current(); c != nil && c.number == listed.Run {
			m.roster.setAddr(p, listed.Addr)
			if c.id == "" { // A fleet may list the next run's ID before that run's number.
				m.identify(p, listed.ID)
			}
			m.followInterface(p, listed.Disconnected && p.Alive, now)
		}
	}
}

// Visitors updates the Model from the fleet's list of visitors, which are peers that the lab did not start.
func (m *Model) Visitors(now time.Time, list []fleet.Peer) {
	for _, listed := range list {
		p := m.roster.visitor(listed)
		if p == nil {
			continue
		}
		if listed.Run > p.Run {
			m.arrived(now, p, listed)
		}
		if p.Alive && !listed.Alive {
			m.endRun(p, now, "left")
			m.topology.relinkTo(p)
			switch {
			case !p.seen: // It runs on as one of the fleet's peers.
			case listed.OutOfReach:
				m.events.note(Event{At: now, Kind: kindOutOfReach, Peer: p.Number, Text: "is out of reach: it does not answer, and has no link"})
			default:
				m.events.note(Event{At: now, Kind: string(fleet.Ended), Peer: p.Number, Text: "has left: no peer has a link with it"})
			}
		}
		m.roster.updateVisitor(p, listed, now)
		if m.topology.moveBeside(p, now) {
			m.topologyChanged(now)
		}
	}
}

// arrived records that a visitor, which is a peer that the lab did not start, has joined the mesh.
func (m *Model) arrived(now time.Time, p *place, listed fleet.Peer) {
	m.started(p, listed.Run, listed.Started)
	if r := m.roster.runOf(listed.ID); r == (runRef{}) || r.number >= fleet.FirstVisitor {
		m.identify(p, listed.ID)
	}
	m.topology.relinkTo(p)
	m.events.note(Event{At: now, Kind: string(fleet.Started), Peer: p.Number, Text: "joined: the lab did not start it"})
}

// started begins a new run of a peer and ends the previous run. It does nothing if the run is already known.
func (m *Model) started(p *place, number int, at time.Time) {
	if c := p.current(); c != nil {
		if number <= c.number {
			return
		}
		m.endRun(p, at, "")
	}
	m.roster.beginRun(p, number, at)
	m.steady.started(p)
	m.ledger.started(p, at)
	m.topologyChanged(at)
}

// identify records the peer ID of the process that currently runs as peer p.
func (m *Model) identify(p *place, id string) {
	before := m.roster.known(m.roster.numberOf(id))
	if !m.roster.identify(p, id) {
		return
	}
	if before != nil && before.Visitor && !p.Visitor && before.ID == id {
		// The lab has attached late to a peer that it took for a visitor. The visitor's links are this peer's.
		m.roster.adopt(before, p)
		m.topology.relinkTo(before)
	}
	m.topology.identified(p)
	m.checkWhole()
}

// endRun records that the current process of peer p has ended, and removes its links.
func (m *Model) endRun(p *place, at time.Time, how string) {
	if !m.roster.endRun(p, at, how) {
		return
	}
	m.resumed(p, at)
	m.faults.excuse(p)
	for _, far := range m.roster.dropEnds(p) {
		m.topology.relink(p.Number, m.roster.numberOf(far))
	}
	m.messages.recheckOpen()
	m.topologyChanged(at)
}

func (m *Model) paused(p *place, at time.Time) {
	if p.Paused || !p.Alive {
		return
	}
	m.roster.setPaused(p, true, at)
	m.faults.excuse(p)
	m.topology.relinkAll(p)
	m.topologyChanged(at)
}

func (m *Model) resumed(p *place, at time.Time) {
	if !p.Paused {
		return
	}
	m.roster.setPaused(p, false, at)
	m.topology.relinkAll(p)
	m.topologyChanged(at)
}

func (m *Model) linkUp(p *place, far string, out bool, at time.Time) {
	dialled := out && p.ends[far] == nil
	if !m.roster.addEnd(p, far, out, at) {
		return
	}
	if dialled {
		m.dialled(move{kind: stepDial, peer: p.Number, far: far, start: at, end: at, outcome: dialLinked})
	}
	m.noteLeak(p, far, at)
	m.topology.linkChanged(p, far, at)
	m.topologyChanged(at)
}

func (m *Model) linkDown(p *place, far, reason string, at time.Time) {
	lost, had := m.roster.loseEnd(p, far, reason, at)
	if !had {
		return
	}
	m.faults.noticed(p, lost)
	m.topology.linkChanged(p, far, at)
	m.topologyChanged(at)
}

// topologyChanged records a change of the topology, and checks whether the mesh is fully connected and healthy again.
func (m *Model) topologyChanged(at time.Time) {
	m.topology.changed(at)
	m.checkWhole()
}

// checkWhole checks whether a mesh that is forming, or recovering from a fault, has become fully connected and healthy.
// If so, it dates that moment at the latest topology change, and not at the current event, because the events of
// different peers arrive in any order.
func (m *Model) checkWhole() {
	isNews := !m.topology.hasFormed() || m.faults.recovering()
	if isNews && m.topology.flaw() == "" {
		m.roster.noteWhole()
		m.topology.noteWhole()
		m.faults.noteWhole(m.topology.lastChange())
	}
}

// Asked records when a peer was asked for its status.
type Asked struct {
	number int
	at     time.Time
	logged uint64
}

// Ask must be called before a peer is asked for its status. Events that arrive after the call count as newer than the status.
func (m *Model) Ask(now time.Time, number int) Asked {
	return Asked{number: number, at: now, logged: m.ledger.logged(number)}
}

// Status updates the Model from a peer's status. The status adds links that came up before the lab was listening, and the
// links' round-trip times.
func (m *Model) Status(question Asked, s *node.Status) {
	m.begin(question.at)
	p := m.roster.known(question.number)
	if p == nil || !p.Alive {
		return
	}
	if p.ID != s.ID {
		c := p.current()
		if c == nil || m.roster.numberOf(s.ID) != 0 || c.id != "" {
			return // the status is from a run that has ended, or from a run that is not known yet
		}
		m.identify(p, s.ID)
	}
	m.roster.takeStatus(p, question, s)
	m.env.learnRetention(&s.Messages)
	m.steady.count(p, Counters{s.Messages.Delivered, s.Messages.Duplicates, s.Announce.Sent})
	m.reconcile(p, question.at, s.Links, s.EndedLinks)
	m.countUnmet(question.at, s)
	m.checkWhole() // The status says how many links the peer should have, which affects whether the mesh counts as healthy.
	m.noteBackfill(p, question.at, s)
	m.steady.update(question.at)
}

// countUnmet tells the faultLog which peers have linked with a peer, or have said goodbye to it.
func (m *Model) countUnmet(asked time.Time, s *node.Status) {
	for i := range s.Links {
		l := &s.Links[i]
		m.faults.countUnmet(fleet.Start, l.ID, l.Name, linkedAt(l, asked))
	}
	for _, l := range s.EndedLinks {
		if l.Reason == wire.ReasonGoodbye {
			m.faults.countUnmet(fleet.Start, l.ID, l.Name, endedAt(l, asked)) // The link may have begun after the last status.
			m.faults.countUnmet(fleet.Stop, l.ID, l.Name, endedAt(l, asked))
		}
	}
}

func linkedAt(l *node.LinkStatus, asked time.Time) time.Time {
	return peertime.Of(l.Since, asked.Add(-time.Duration(l.SinceMS)*time.Millisecond))
}

func endedAt(l node.EndedLink, asked time.Time) time.Time {
	return peertime.Of(l.At, asked.Add(-time.Duration(l.AgoMS)*time.Millisecond))
}

// reconcile updates the link ends of p to match its status.
func (m *Model) reconcile(p *place, asked time.Time, links []node.LinkStatus, ended []node.EndedLink) {
	there := make(map[string]bool, len(links))
	for i := range links {
		l := &links[i]
		there[l.ID] = true
		e := p.ends[l.ID]
		if e == nil {
			// An event may have reported the loss of this link after the status was requested.
			if slices.ContainsFunc(p.lost.list, func(lost lostLink) bool { return lost.far == l.ID && !lost.at.Before(asked) }) {
				continue
			}
			m.linkUp(p, l.ID, l.Dir == "out", linkedAt(l, asked))
			if e = p.ends[l.ID]; e == nil {
				continue
			}
		}
		m.roster.updateEnd(e, l, asked)
		m.topology.relink(p.Number, m.roster.numberOf(l.ID))
	}
	for far, e := range p.ends {
		if !there[far] && e.since.Before(asked) {
			reason, at := lastEnd(ended, far, asked)
			m.linkDown(p, far, reason, at)
		}
	}
}

// lastEnd returns why and when the link to the peer far ended. If ended does not list that link, it returns no reason, and the
// time at which the peer was asked.
func lastEnd(ended []node.EndedLink, far string, asked time.Time) (reason string, at time.Time) {
	for _, l := range slices.Backward(ended) {
		if l.ID == far {
			return string(l.Reason), endedAt(l, asked)
		}
	}
	return "", asked
}

// askTable records how many messages a peer has handled so far. Call it just before requesting the peer's kept values,
// so that the response can be ordered against later deliveries.
func (m *Model) askTable(number int) tableQuestion {
	return m.tables.askTable(number, m.ledger.logged(number))
}
