package plumtree

import (
	"slices"
	"time"
)

// These rules are for a peer whose own line is full, as the overlay finds. All its links share that line, so a second copy of a
// message only takes the place of others.
//
//   - We graft at most once a minute, unless no queue will bring the message: we have dropped it, or its link has paused.
//   - A lazy link that grafts us gets one window of each origin in that time (doubt.go). The tree brings its far side the same.
//   - We take the messages after a GAP or FLOOR at once. The missing ones become a hole, so backfill asks for those alone. Where
//     the origin has no room for a hole, we believe a GAP.
//   - For that a second neighbor must have announced the message, if we have one. So a forged message cannot move a mark
//     beyond the true ones.

const (
	// congestedFor is how long the overlay's word lasts, which it repeats each second.
	congestedFor = 2500 * time.Millisecond
	// congestedGraftEvery bounds how long a full line can put a graft off. A graft brings a link's queue twice, which is under a
	// tenth of what 2 Mbit/s carry in that time.
	congestedGraftEvery = time.Minute
)

// Congested says that messages have been queued for this peer's own line for a second or longer. It reports whether that line
// carries duplicates: one has come lately, or a lazy link has asked for some.
func (t *Tree) Congested(now time.Time) (duplicates bool) {
	t.Advance(now)
	t.push.congestedUntil = t.now + congestedFor
	lately := t.now - congestedFor
	graftsUs := func(l *link) bool { return !t.push.eager(l) && l.push.graftedAt > lately }
	return t.repair.duplicateAt > lately || slices.ContainsFunc(t.links, graftsUs)
}

// mayOpenWindow reports whether a GRAFT on l opens the window of a view anew.
func (p *push) mayOpenWindow(l *link, v *view) bool {
	if p.now >= p.congestedUntil || p.eager(l) || v.push.doublings == 0 {
		return true
	}
	sameGraft := l.push.openedAt == p.now
	return sameGraft || p.now-l.push.openedAt >= congestedGraftEvery
}

// heldUntil is until when our full line puts a graft for o off.
func (r *repair) heldUntil(o *origin) instant {
	if o.repair.dropped || o.repair.paused {
		return unknown
	}
	return min(r.push.congestedUntil, max(o.repair.since, r.graftedAt)+congestedGraftEvery)
}

// passesGap reports whether our full line has us take message seq of o now, although l has said that it lacks those before it.
func (r *repair) passesGap(l *link, o *origin, seq uint64) bool {
	if r.now >= r.push.congestedUntil || !o.MaySplit() && !l.view(o).repair.lack.gone {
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
