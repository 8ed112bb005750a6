package plumtree

import (
	"slices"
	"time"
)

// These rules are for a peer whose own line is full, as the overlay finds. All its links share that line, so a second copy of a
// message only takes the place of others.
//
//   - It grafts no second source. Only a message that it has dropped, or the next window of a link, is asked for at once.
//   - It takes the messages after a GAP or FLOOR at once. The missing ones become a hole, so backfill asks for those alone. Where
//     the origin has no room for a hole, it believes a GAP.
//   - For that a second neighbor must have announced the message, if there is one. So a forged message cannot move a mark
//     beyond the true ones.

const (
	// congestedFor is how long the overlay's word lasts, which it repeats each second.
	congestedFor = 2500 * time.Millisecond
	// passGapsFor is how long after that word gaps are passed. The line is idle while a GAP is waited out, and full again after it.
	passGapsFor = 10 * time.Second
	// maxHeld bounds how long a full line can put a graft off, since the parent may be lying.
	maxHeld = time.Minute
)

// Congested says that messages have been queued for this peer's own line for a second or longer. It reports whether that line
// carries duplicates: one has come lately, or a lazy link has asked for some.
func (t *Tree) Congested(now time.Time) (duplicates bool) {
	t.Advance(now)
	t.repair.congestedAt = t.now
	lately := t.now - congestedFor
	graftsUs := func(l *link) bool { return !t.push.eager(l) && l.push.graftedAt > lately }
	return t.repair.duplicateAt > lately || slices.ContainsFunc(t.links, graftsUs)
}

// heldUntil is until when our full line puts a graft for o off.
func (r *repair) heldUntil(o *origin) instant {
	if o.repair.dropped || o.repair.paused {
		return unknown
	}
	return min(r.congestedAt+congestedFor, o.repair.since+maxHeld)
}

// passesGap reports whether our full line has us take message seq of o now, although l has said that it lacks those before it.
func (r *repair) passesGap(l *link, o *origin, seq uint64) bool {
	if r.now >= r.congestedAt+passGapsFor || !o.MaySplit() && !l.view(o).repair.lack.gone {
		return false
	}
	second := func(other *link) bool { return other != l && other.counts() }
	confirms := func(other *link) bool { return second(other) && other.view(o).has >= seq }
	return slices.ContainsFunc(r.links, confirms) || !slices.ContainsFunc(r.links, second)
}

// onDropped is called for a message that came too early. It comes again only after a graft.
func (r *repair) onDropped(o *origin) {
	r.miss(o)
	o.repair.dropped = true
}
