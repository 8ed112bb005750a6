package overlay

import (
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// bridgeFor is how long we keep a link that joined two parts rather than another one: until the parts have mixed,
// others may depend on it.
const bridgeFor = time.Minute

// beaconSlack is how late a beacon may be by another path, before we think that there is none. It outlasts a retransmission.
const beaconSlack = 500 * time.Millisecond

// roomFor reports whether there is an incoming slot for c, and gives up another link for it if c needs one more.
func (o *Overlay) roomFor(c, old *conn) bool {
	if o.taken(old) < o.cfg.Serve || planted.On(planted.IgnoreCapacity) {
		return true
	}
	if guest := o.guestToEvict(); guest != nil {
		return o.giveUp(guest, c)
	}
	urgent := c.purpose == wire.PurposeUrgent && c.hello.Slots.Degree() < 2 && c.hello.Slots.Free() > 0
	if (urgent || c.purpose == wire.PurposeBridge) && !planted.On(planted.TurnAway) {
		return o.giveUp(o.spare(false, c.purpose), c)
	}
	return false
}

// taken is how many incoming slots are taken, not counting the one of a link that is to be replaced.
func (o *Overlay) taken(old *conn) int {
	if old != nil && !old.out {
		return o.in - 1
	}
	return o.in
}

// giveUp ends a link in favor of c, and names others to its far side. The first of them is c: if that has free slots,
// the far side moves there, and a full ring takes in one more peer without any other change.
func (o *Overlay) giveUp(victim, c *conn) bool {
	if victim == nil {
		return false
	}
	c.priority = !c.out
	reason := wire.ReasonRoom
	if c.out && c.purpose != wire.PurposeBridge {
		reason = wire.ReasonRotate
	}
	o.refer(victim, reason, o.referral(victim, c))
	return true
}

// moveTo dials the peer for which a neighbor gave up our link. That link may have been the only one between two parts, and
// the way through this peer replaces it.
func (o *Overlay) moveTo(p *peer) {
	if p != nil && o.lacking() > 0 && o.mayDial(p) && o.dialing.take(o.now) {
		o.dialPeer(p, wire.PurposeLink)
	}
}

// awaitBeacon is called when our parent link has made room for another. The move may fail, since others compete for the same slots.
// So we give the root up as soon as its next beacon is late.
func (r *root) awaitBeacon(o *Overlay, parent wire.ID) {
	if r.id == "" || o.IsRoot() || o.holdDown.applies(o) {
		return
	}
	r.former = parent
	o.hasten(rootTimer, max(beaconEvery-o.now.Sub(r.heard), 0)+beaconSlack)
}

// rejoin dials a bridge to our former parent, whose link was our only path to the root.
func (o *Overlay) rejoin(former wire.ID) {
	i := slices.IndexFunc(o.peers, func(p *peer) bool { return p.id == former && o.possible(p) })
	if former != "" && i >= 0 && o.root.id == "" && !o.dialed(o.peers[i], wire.PurposeBridge) {
		o.dialBridge(o.peers[i])
	}
}

// spare picks the link in one direction that can be given up for another: one outside the tree, or else the one whose far end has
// most links. New bridges are kept, unless they hold so many slots already that whoever invents roots could get them all.
func (o *Overlay) spare(out bool, purpose wire.Purpose) *conn {
	most := max(1, o.cfg.Serve/2)
	if out {
		most = max(1, o.cfg.Links-1)
	}
	var best, oldest *conn
	bridges := 0
	for _, l := range o.conns {
		switch {
		case l.state != up || l.out != out:
		case l.isNewBridge(o.now):
			if bridges++; oldest == nil && o.now.Sub(l.since) >= bridgeRest {
				oldest = l
			}
		case best == nil || o.isSparer(l, best):
			best = l
		}
	}
	if best == nil || purpose == wire.PurposeBridge && bridges >= most {
		return oldest
	}
	return best
}

// isSparer reports whether the mesh can do without a link more surely than without another.
func (o *Overlay) isSparer(l, other *conn) bool {
	if outside := o.root.bypasses(l); outside != o.root.bypasses(other) {
		return outside
	}
	return l.slots.Degree() > other.slots.Degree()
}

func (c *conn) isNewBridge(now time.Time) bool { return c.bridge && now.Sub(c.since) < bridgeFor }

// referral names peers to one that we do not serve: first the peer that takes its place, if there is one, then the
// least loaded that we know. A sender needs no slot, and the only peer that serves it may be full, so it gets a random sample.
func (o *Overlay) referral(to, first *conn) []wire.Candidate {
	if onlySends(to.hello.Slots) {
		return o.sample(to)
	}
	list := o.list(make([]wire.Candidate, 0, usualCandidates), true, to.peer)
	// Shuffled first, so that we do not name the same ones of equal load to everybody.
	o.rng.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	slices.SortStableFunc(list, func(a, b wire.Candidate) int { return b.Free - a.Free })
	if first != nil {
		list = slices.DeleteFunc(list, func(k wire.Candidate) bool { return k.ID == first.peer })
		list = slices.Insert(list, 0, wire.Candidate{ID: first.peer, Name: first.name, Addr: first.addr, Free: first.hello.Slots.Free()})
	}
	return slices.Clone(list[:min(len(list), wire.MaxCandidates)]) // so the long list stays on the stack
}
