package watch

import (
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
)

// This file defines the order in which the parts of the Model learn of a fault.

// Disturb tells the Model that the lab is about to act on the peers (true), or has finished (false). The time in
// between is excluded from the steady-state statistics.
func (m *Model) Disturb(begins bool) { m.steady.disturb(begins) }

// faulted handles a fault that the fleet has injected.
func (m *Model) faulted(at time.Time, did fleet.Fault) {
	m.roster.takeFault(at, did)
	wasCut := m.topology.network().Cut()
	if did.OfNetwork() {
		m.topology.takeFault(at, did)
		m.topologyChanged(at)
	}
	if did.Kind == fleet.Start && !slices.ContainsFunc(m.roster.all(), func(p *place) bool { return p.current() != nil }) {
		return // starting the first peers is not a fault, because no other peer is affected
	}
	m.openFault(m.faults.madeFault(at, did, wasCut))
}

func (m *Model) openFault(f Fault) *Fault {
	m.steady.interrupt()
	opened := m.faults.add(f)
	m.tracer.await(opened)
	m.formation.takeFault(opened)
	m.checkWhole() // The mesh may have recovered already, if the fault's effects were reported before the fault itself.
	return opened
}

// died handles the end of a living peer. It returns how the peer ended, corrected by what its neighbors reported.
func (m *Model) died(p *place, how fleet.FaultKind, at time.Time) fleet.FaultKind {
	notices := m.roster.earlyNotices(p, at)
	if f := m.faults.injectedFaultFor(p, at, deadly); f != nil {
		// A busy Docker engine reports a kill seconds after the links broke.
		for _, n := range notices {
			if f.Kind == fleet.Kill && !n.at.Before(f.at) && endedAbruptly([]notice{n}) {
				at = earlier(at, n.at)
			}
		}
		m.faults.noteEnd(f, at)
		m.roster.describeEnd(p, how, f.did.Leave)
		m.endRun(p, at, string(how))
		return how
	}
	for _, n := range notices {
		at = earlier(at, n.at)
	}
	// A container that is removed by force leaves no exit code, so the fleet reports it as stopped.
	if how == fleet.Stop && endedAbruptly(notices) {
		how = fleet.Kill
	}
	m.roster.describeEnd(p, how, how == fleet.Stop)
	m.endRun(p, at, string(how))
	if heard := lastHeard(notices); how == silence && !heard.IsZero() {
		at = heard
	}
	m.faults.noticedEarly(m.observe(p, how, at), notices)
	return how
}

// pausedOrResumed handles the report that a peer was paused or resumed.
func (m *Model) pausedOrResumed(p *place, how fleet.FaultKind, at time.Time) {
	isNews := p.Alive && p.Paused != (how == fleet.Pause)
	announced := m.faults.injectedFaultFor(p, at, func(k fleet.FaultKind) bool { return k == how }) != nil
	if how == fleet.Pause {
		m.paused(p, at)
	} else {
		m.resumed(p, at)
	}
	switch {
	case !isNews || announced:
	case how == fleet.Pause:
		m.faults.noticedEarly(m.observe(p, how, at), m.roster.recentTimeouts(p, at))
	default:
		m.observe(p, how, at)
	}
}

// startedAs begins a run with the given peer ID, unless it is known. If the lab has not started
// the peer, and it is not one of the first, that is an observed fault.
func (m *Model) startedAs(p *place, run int, id string, at time.Time) {
	injected := m.faults.injectedFaultFor(p, at, returns) != nil
	isNews := run > p.Run && !injected && !m.env.cfg.Own
	if isNews && p.current() == nil {
		isNews = !m.formation.admit(at)
	}
	how := fleet.Start
	switch {
	case p.Paused && p.ID == "": // The peer was paused when the lab started.
		how = fleet.Resume
	case p.OutOfReach && p.ID == id:
		how = fleet.Heal
	}
	m.started(p, run, at)
	if isNews {
		m.observe(p, how, at)
	}
}

// followInterface handles a peer that others have disconnected from its network, or reconnected.
func (m *Model) followInterface(p *place, disconnected bool, at time.Time) {
	if p.Disconnected == disconnected {
		return
	}
	m.roster.setDisconnected(p, disconnected)
	m.topology.setNetwork(at, m.topology.network())
	switch {
	case disconnected:
		m.faults.noticedEarly(m.observe(p, fleet.Isolate, at), m.roster.recentTimeouts(p, at))
	case p.Alive:
		m.observe(p, fleet.Heal, at)
	}
	m.topologyChanged(at)
}

// noteLeak reports a new link across a partition. Two containers that others restart together have
// no packet filter until the lab has found them.
func (m *Model) noteLeak(p *place, far string, at time.Time) {
	q := m.roster.known(m.roster.numberOf(far))
	if m.env.cfg.Own || q == nil || q.Visitor || p.Disconnected || q.Disconnected {
		return
	}
	cut := m.topology.networkHistory().period(at, func(n fleet.Network) bool { return n.Apart(p.Number, q.Number) })
	if cut != nil && cut.until.IsZero() && at.Sub(cut.from) > causeSlack {
		text := "linked with " + q.displayName() + " across the partition before the lab could filter them, so messages may have crossed"
		m.events.note(Event{At: at, Kind: string(fleet.Leak), Peer: p.Number, Far: q.Number, Text: text})
	}
}

// observe records a fault that the lab did not inject, such as a crash. If a fault of the same kind has just been
// recorded, it adds the peer to that fault instead.
func (m *Model) observe(p *place, how fleet.FaultKind, at time.Time) *Fault {
	f := m.faults.extendObserved(p, how, at)
	if f == nil {
		return m.openFault(m.faults.observedFault(p, how, at))
	}
	m.checkWhole()
	return f
}
