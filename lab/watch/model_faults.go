package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// This file says in which order the parts learn of a fault.

// Disturb says that something is about to be done to the peers, or that it has been done.
func (m *Model) Disturb(begins bool) { m.steady.disturb(begins) }

// faulted takes a fault that the fleet has made.
func (m *Model) faulted(at time.Time, did fleet.Fault) {
	m.roster.takeFault(at, did)
	wasCut := m.topology.network().Cut()
	if did.OfNetwork() {
		m.topology.takeFault(at, did)
		m.topologyChanged(at)
	}
	if did.Kind == fleet.Start && !slices.ContainsFunc(m.roster.all(), func(p *place) bool { return p.current() != nil }) {
		return // the first peers disturb no other
	}
	m.openFault(m.faults.madeFault(at, did, wasCut))
}

func (m *Model) openFault(f Fault) *Fault {
	m.steady.interrupt()
	opened := m.faults.add(f)
	m.tracer.await(opened)
	m.checkWhole() // the mesh may be whole already, where its effect was reported before it
	return opened
}

// died takes the end of a living peer, and returns how it ended, with what its neighbors know.
func (m *Model) died(p *place, how fleet.FaultKind, at time.Time) fleet.FaultKind {
	notices := m.roster.earlyNotices(p, at)
	if f := m.faults.announcement(p, at, deadly); f != nil {
		// A busy Docker engine reports a kill seconds after the links broke.
		for _, n := range notices {
			if f.Kind == fleet.Kill && !n.at.Before(f.at) && brokeOff([]notice{n}) {
				at = earlier(at, n.at)
			}
		}
		m.roster.describeEnd(p, how, f.did.Leave)
		m.endRun(p, at, string(how))
		return how
	}
	for _, n := range notices {
		at = earlier(at, n.at)
	}
	// A container that is removed by force leaves no exit code, and the fleet takes that for a stop.
	if how == fleet.Stop && brokeOff(notices) {
		how = fleet.Kill
	}
	m.roster.describeEnd(p, how, how == fleet.Stop)
	m.endRun(p, at, string(how))
	m.faults.noticedEarly(m.observe(p, how, at), notices)
	return how
}

// pausedOrResumed takes the news that a peer stands still, or goes on.
func (m *Model) pausedOrResumed(p *place, how fleet.FaultKind, at time.Time) {
	isNews := p.Alive && p.Paused != (how == fleet.Pause)
	announced := m.faults.announcement(p, at, func(k fleet.FaultKind) bool { return k == how }) != nil
	if how == fleet.Pause {
		m.paused(p, at)
	} else {
		m.resumed(p, at)
	}
	if isNews && !announced {
		m.observe(p, how, at)
	}
}

// observe opens a fault that the lab did not make, or adds the peer to one that has just been opened.
func (m *Model) observe(p *place, how fleet.FaultKind, at time.Time) *Fault {
	f := m.faults.extendObserved(p, how, at)
	if f == nil {
		return m.openFault(m.faults.observedFault(p, how, at))
	}
	m.checkWhole()
	return f
}
