package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/peer/wire"
)

// The lab observes some faults that it did not make, such as a docker kill. It learns of them late, often after the neighbors
// of the peer have reported the loss. So the neighbors date such a fault.

// announcement returns the fault of the lab's that explains what has happened to a peer, or nil.
func (m *Model) announcement(p *place, at time.Time, explains func(fleet.FaultKind) bool) (found *Fault) {
	m.openFaults(func(f *Fault) {
		if f.Observed || !explains(f.Kind) || !slices.Contains(f.Peers, p.Number) {
			return
		}
		if at.Sub(f.at).Abs() < announcedFor || !f.done(m) {
			found = f
		}
	})
	return found
}

// died takes the end of a living peer, and returns how it ended, with what its neighbors know.
func (m *Model) died(p *place, how fleet.FaultKind, at time.Time) fleet.FaultKind {
	notices := m.earlyNotices(p, at)
	if f := m.announcement(p, at, deadly); f != nil {
		// A busy Docker engine reports a kill seconds after the links broke.
		for _, n := range notices {
			if f.Kind == fleet.Kill && !n.at.Before(f.at) && brokeOff([]notice{n}) {
				at = earlier(at, n.at)
			}
		}
		p.left = f.did.Leave
		m.finish(p, at, string(how))
		return how
	}
	for _, n := range notices {
		at = earlier(at, n.at)
	}
	// A container that is removed by force leaves no exit code, and the fleet takes that for a stop.
	if how == fleet.Stop && brokeOff(notices) {
		how = fleet.Kill
	}
	p.left = how == fleet.Stop
	m.finish(p, at, string(how))
	f := m.observe(p, how, at)
	for _, n := range notices {
		f.near[n.peer] = true
		f.take(n)
	}
	f.Neighbors = len(f.near)
	f.Links = len(f.notices) + len(f.lost)
	m.allNoticed(f)
	m.blameEarlyHeals(f)
	return how
}

// pausedOrResumed takes the news that a peer stands still, or goes on.
func (m *Model) pausedOrResumed(p *place, how fleet.FaultKind, at time.Time) {
	isNews := p.Alive && p.Paused != (how == fleet.Pause)
	announced := m.announcement(p, at, func(k fleet.FaultKind) bool { return k == how }) != nil
	if how == fleet.Pause {
		m.paused(p, at)
	} else {
		m.resumed(p, at)
	}
	if isNews && !announced {
		m.observe(p, how, at)
	}
}

// observe opens a fault that the lab did not make. Several of one kind within a moment are one fault: half of the peers killed.
func (m *Model) observe(p *place, how fleet.FaultKind, at time.Time) *Fault {
	var f *Fault
	m.openFaults(func(open *Fault) {
		if open.Observed && !open.Traced && open.Kind == how && at.Sub(open.at).Abs() < causeSlack {
			f = open
		}
	})
	if f == nil {
		return m.openFault(Fault{Kind: how, What: m.observedText(how, []int{p.Number}), Peers: []int{p.Number}, Observed: true, at: at})
	}
	f.Peers = slices.Compact(slices.Sorted(slices.Values(append(f.Peers, p.Number))))
	f.What = m.observedText(how, f.Peers)
	f.at = earlier(f.at, at)
	f.At = millis(f.at)
	f.Noticed = -1
	f.Healed = -1
	m.markLost(f)
	m.recheck(m.measures.shaken)
	m.faults.touch(f.Number)
	return f
}

// earlyNotices returns the losses of links by which neighbors noticed the end of a peer before the lab did.
func (m *Model) earlyNotices(p *place, at time.Time) (list []notice) {
	if p.Paused {
		return nil // the pause has cost it its links
	}
	for _, q := range m.places {
		if q == p || !q.running() || q.ends[p.ID] != nil {
			continue
		}
		for _, l := range slices.Backward(q.lost.list) {
			if l.far != p.ID {
				continue
			}
			// A link that the peer outlived has ended for another reason.
			endedWithIt := p.ends[q.ID] != nil || l.reason == string(wire.ReasonGoodbye)
			if endedWithIt && at.Sub(l.at) < announcedFor {
				list = append(list, notice{q.Number, l})
			}
			break
		}
	}
	return list
}

// brokeOff reports whether links broke, and no neighbor got a goodbye.
func brokeOff(notices []notice) (broke bool) {
	for _, n := range notices {
		switch wire.Reason(n.reason) {
		case wire.ReasonGoodbye:
			return false
		case wire.ReasonEOF, wire.ReasonReset:
			broke = true
		}
	}
	return broke
}

// blameEarlyHeals finds the repairs that were over before the lab knew of their cause.
func (m *Model) blameEarlyHeals(f *Fault) {
	for i := range slices.Backward(m.heals.list) {
		h := &m.heals.list[i]
		if h.end.Before(f.at) {
			continue
		}
		if h.Fault == 0 && m.blame(h, h.start, m.lostSince(h.Peer, h.start.Add(-healMatch))) != nil {
			m.heals.touch(h.Number)
		}
	}
}

// leaves reports whether the fault is only that peers said goodbye.
func (f *Fault) leaves() bool { return f.Observed && f.Kind == fleet.Stop }

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
