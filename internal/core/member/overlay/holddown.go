package overlay

import (
	"time"

	"hearsay/internal/core/wire"
)

// Peers that open one link and serve one form rings and chains. A bridge joins two rings, but a bridge within one ring splits it.
// A beacon takes seconds to pass along a long ring, while an announcement reaches all peers at once. Many peers would take that
// delay for a split, and their bridges would split the ring again and again. So they hold a bridge back until the beacon is overdue,
// as routers hold down a route.

const (
	// No peer knows the length of its ring. So the hold time is a share of how long splits have kept appearing, and grows until it
	// is enough. It starts from zero again after calmFor without a split.
	holdShare = 4
	calmFor   = 2 * time.Minute
	// minHold is the least hold time that is applied. Below it, the usual waits before a bridge are enough.
	minHold = time.Second
	// The hold time is at most holdRoundTrips round trips of a link, in which a beacon passes 500 peers. So it never applies on a
	// fast network. maxHold bounds it on a congested one.
	holdRoundTrips = 250
	maxHold        = 20 * time.Second
	// The root that will lose the merge waits for one hold time. All other peers wait for so many, and act only if that root has failed.
	fallbackMin, fallbackMax = 4, 12
)

// holdDown delays the bridges of a peer on a long ring or chain.
type holdDown struct {
	first, last moment // when we saw the first and the latest split since the mesh was calm

	// root and seq name a beacon that another peer has seen. We assume a split if it has not reached us by due.
	root wire.ID
	seq  uint64
	due  moment
}

// duration returns the hold time. It is zero unless we serve one link, in a mesh that is large enough to fill the passive view.
// Peers that serve more form trees. A bridge moves only one branch of a tree, so those need many bridges, and soon.
func (h *holdDown) duration(o *Overlay) time.Duration {
	if o.cfg.Serve != 1 || len(o.peers) < maxPassive || o.since(h.last) >= calmFor {
		return 0
	}
	var roundTrip time.Duration
	for _, c := range o.conns {
		roundTrip = max(roundTrip, c.rtt)
	}
	return min(time.Duration(h.last-h.first)/holdShare, holdRoundTrips*roundTrip, maxHold)
}

// applies reports whether bridges are held back.
func (h *holdDown) applies(o *Overlay) bool { return h.duration(o) >= minHold }

// await begins to wait for the beacon that a peer in another part has named, unless an earlier wait still matters.
// The lowest root comes first, so that all parts join the same one.
func (h *holdDown) await(o *Overlay, other part) {
	if o.since(h.last) >= calmFor {
		h.first = o.present
		h.cancel()
	}
	h.last = o.present
	if !h.applies(o) {
		return
	}
	abandoned := other.root != h.root && o.since(h.due) >= partFor
	if o.apart(h.root, h.seq) && other.root >= h.root && !abandoned {
		return
	}
	wait := h.duration(o)
	if !o.IsRoot() || other.root > o.root.id {
		wait = o.between(fallbackMin*wait, fallbackMax*wait)
	}
	h.root = other.root
	h.seq = other.seq
	h.due = o.present.add(wait)
}

// allows reports whether we may bridge to a peer in another part: it still follows a root whose beacon is overdue.
func (h *holdDown) allows(o *Overlay, other part) bool {
	return !h.applies(o) || other.root == h.root && other.at >= h.due && o.apart(h.root, h.seq)
}

// cancel ends the wait. Our root has changed, so the parts may have merged.
func (h *holdDown) cancel() { h.root = "" }
