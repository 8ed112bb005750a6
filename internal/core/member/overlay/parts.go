package overlay

import (
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// A mesh that was split is joined by a bridge. To hear a peer that follows another root is the proof of a split, and one
// link is enough, since the beacon of the lower root then makes one part of the two. Both sides may be full: then each
// gives up a link in the step in which the bridge comes up.

const (
	// A root acts first, since both parts hear it. It gives its beacon a moment to arrive over links, so that a slow
	// path is not taken for a split.
	bridgeRootMin, bridgeRootMax = 100 * time.Millisecond, 300 * time.Millisecond
	// All others wait for the roots.
	bridgeMin, bridgeMax = 300 * time.Millisecond, 3 * time.Second
	// bridgeEvery is the least time between two attempts, whatever we hear.
	bridgeEvery = time.Second
	// bridgeRest is the least time after one that succeeded.
	bridgeRest = 5 * time.Second
	// partFor is how long we believe what a peer has said about its part.
	partFor = 5 * time.Second
	// cutOffFor is how long we must have missed the beacons of our own root, while others name newer ones, before we
	// think that we are cut off.
	cutOffFor = beaconEvery + time.Second
)

func (o *Overlay) partOf(root wire.ID, seq uint64, s wire.Slots) part {
	return part{root: root, seq: seq, links: s.Degree(), at: o.present}
}

// apart reports whether a peer that follows root, and has seen its beacon seq, is in another part.
func (o *Overlay) apart(root wire.ID, seq uint64) bool {
	switch {
	case root == "" || o.root.id == "" || root == o.cfg.ID:
		return false
	case root == o.root.id:
		return seq >= o.root.seq+2 && o.now.Sub(o.root.heard) >= cutOffFor
	}
	return seq > o.root.newest(root)
}

// apartFrom reports whether a peer that asks for a bridge has reason to: it may know beacons that we have not seen, and
// we may know some that it has not.
func (o *Overlay) apartFrom(h *wire.Hello) bool {
	return h.Root != o.root.id || h.RootSeq >= o.root.seq+2 || o.root.seq >= h.RootSeq+2
}

// isApart reports whether a bridge to p would join two parts. A peer without links is no part, and neither are we
// without any: a newcomer joins by ordinary links.
func (o *Overlay) isApart(p *peer) bool {
	return o.degree() > 0 && p.part.links > 0 && o.since(p.part.at) < partFor && o.possible(p) && o.apart(p.part.root, p.part.seq)
}

// suspect has a bridge built if p is in another part. What we found out ourselves is urgent, since no other peer knows.
func (o *Overlay) suspect(p *peer, urgent bool) {
	if planted.On(planted.NeverBridge) || !o.isApart(p) {
		return
	}
	o.holdDown.await(o, p.part)
	if !o.holdDown.allows(o, p.part) {
		return
	}
	wait := o.between(bridgeMin, bridgeMax)
	if urgent || o.IsRoot() {
		wait = o.between(bridgeRootMin, bridgeRootMax)
	}
	o.hasten(bridgeTimer, max(wait, o.bridgeAfter.Sub(o.now)))
}

// bridge dials a peer in another part, chosen at random, so that the one that shouts most does not decide.
func (o *Overlay) bridge() {
	var to *peer
	n := 0
	for _, p := range o.peers {
		switch {
		case !o.isApart(p) || !o.holdDown.allows(o, p.part) || o.dialed(p, wire.PurposeBridge):
		case o.present < p.resume:
			o.hasten(bridgeTimer, -o.since(p.resume))
		default:
			if n++; o.rng.IntN(n) == 0 {
				to = p
			}
		}
	}
	if to != nil {
		o.dialBridge(to)
	}
}

// dialBridge dials a bridge, if there is a slot for it or a link to spare.
func (o *Overlay) dialBridge(to *peer) {
	if o.out == o.cfg.Links && o.spare(true, wire.PurposeBridge) == nil {
		return
	}
	o.bridgeAfter = o.now.Add(bridgeEvery)
	c := o.dialPeer(to, wire.PurposeBridge)
	c.by, c.swap = "root", true
}

// Where multicast does not pass, the other part is not heard, and a peer whose slots are full would never look for it.
// So each peer now and then makes a short handshake with a candidate, a probe, in which both compare their roots.

const (
	// searchMin is the pace of searches after the start and after each loss. It doubles to searchMax, for a peer that
	// lacks links to searchLacking. The root keeps to probeEvery: this bounds how long a split stays unnoticed after it
	// could be healed.
	searchMin     = time.Second
	searchLacking = 10 * time.Second
	searchMax     = time.Minute
	probeEvery    = 2 * time.Second
)

// search looks up the join list, whose names may stand for other addresses by now, and probes the candidate that was
// not dialled for longest.
func (o *Overlay) search() {
	most, probes := searchMax, 1
	switch {
	case o.IsRoot() && o.degree() > 0:
		most, probes = probeEvery, 2
	case o.Seeking():
		most = searchLacking
	}
	o.set(searchTimer, o.jitter(min(o.searchWait, most)))
	o.searchWait = min(2*o.searchWait, searchMax)
	if o.cfg.Join {
		o.effect(Effect{Action: Resolve})
	}
	for _, c := range o.conns {
		if p := o.at(c.addr); c.state == up && !c.vouched && (p == nil || o.present >= p.resume) {
			o.dialBack(c) // it may have been busy the last time
		}
	}
	for range probes {
		if planted.On(planted.NeverProbe) || o.degree() == 0 || o.cfg.SendOnly {
			return // without links, we dial all candidates anyway
		}
		var to *peer
		for _, p := range o.peers {
			rumour := !p.known() && o.since(p.dialed) < rumourEvery
			if o.possible(p) && !rumour && !o.dialed(p, wire.PurposeVerify) && (to == nil || p.dialed < to.dialed) {
				to = p
			}
		}
		if to == nil {
			return
		}
		o.dialPeer(to, wire.PurposeProbe)
	}
}

// searchSoon makes searches frequent again.
func (o *Overlay) searchSoon() {
	o.searchWait = searchMin
	o.hasten(searchTimer, o.jitter(searchMin))
}
