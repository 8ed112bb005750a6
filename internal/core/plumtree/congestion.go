package plumtree

import (
	"slices"
	"time"
)

// These rules apply when the overlay finds that this peer's own network connection is saturated.
// All links share that connection, so a duplicate takes bandwidth from other messages.
//
//   - The peer postpones grafts, because a second source would send duplicates. It grafts
//     immediately only for a message that it has dropped, or to open the next send window of the
//     link that is already delivering.
//   - When a neighbor reports that it lacks some messages (GAP or FLOOR), the peer immediately
//     accepts the later ones. The missing messages become a hole, so backfill requests only those.
//     If the origin has reached its limit of holes, the peer skips ahead only after a GAP, and
//     counts the messages as lost.
//   - Before it skips ahead like this, a second neighbor must have announced the message, if there
//     is a second neighbor. So a forged message cannot move a high-water mark beyond the real
//     messages.

const (
	// congestedFor is how long a congestion report from the overlay stays valid. The overlay
	// repeats the report every second.
	congestedFor = 2500 * time.Millisecond
	// passGapsFor is how long after a congestion report we skip gaps without waiting. It is longer
	// than congestedFor because the connection is idle while we wait at a gap, and saturated again
	// afterwards.
	passGapsFor = 10 * time.Second
	// maxHeld limits how long congestion can postpone a graft, because the parent may be lying.
	maxHeld = time.Minute
)

// Congested reports to the tree that messages have been queued for this peer's own network
// connection for at least a second. It returns whether the connection carries duplicates: one
// arrived recently, or a lazy neighbor grafted us recently.
func (t *Tree) Congested(now time.Time) (duplicates bool) {
	t.Advance(now)
	t.repair.congestedAt = t.now
	lately := t.now - congestedFor
	graftsUs := func(l *link) bool { return !t.push.eager(l) && l.push.graftedAt > lately }
	return t.repair.duplicateAt > lately || slices.ContainsFunc(t.links, graftsUs)
}

// heldUntil returns the time until which local congestion postpones a graft for o.
func (r *repair) heldUntil(o *origin) instant {
	if o.repair.dropped || o.repair.paused {
		return unknown
	}
	return min(r.congestedAt+congestedFor, o.repair.since+maxHeld)
}

// passesGap reports whether we accept message seq of o without the usual wait, although the
// neighbor on l lacks the messages before it. We do so while our own connection is saturated,
// because a dropped message would have to cross it again. If we have a second neighbor, it must
// have announced seq too, so that one forged message cannot make us skip the real ones.
func (r *repair) passesGap(l *link, o *origin, seq uint64) bool {
	if r.now >= r.congestedAt+passGapsFor || !o.MaySplit() && !l.view(o).repair.lack.gone {
		return false
	}
	second := func(other *link) bool { return other != l && other.counts() }
	confirms := func(other *link) bool { return second(other) && other.view(o).has >= seq }
	return slices.ContainsFunc(r.links, confirms) || !slices.ContainsFunc(r.links, second)
}

// onDropped is called when we drop a message of o that arrived out of order. The neighbor resends
// it only after a graft.
func (r *repair) onDropped(o *origin) {
	r.miss(o)
	o.repair.dropped = true
}
