package plumtree

import (
	"cmp"
	"slices"

	"hearsay/internal/core/wire"
)

// A peer with a disk evicts the origin whose last message is oldest. It must decide when a neighbor
// names a new origin, which is before any message of that origin has arrived. So it goes by the dates
// of the neighbor's offers. Without them, two full tables would evict each other's newest origins.

const (
	// noteAged says that the messages of the marks in the next IHAVE are at least Age old.
	noteAged wire.NoteKind = "aged"
	// marksPerDate is how many marks share one noteAged. It bounds the number of origins that a
	// neighbor evicts out of turn. A shorter list of marks is not dated.
	marksPerDate = min(32, wire.MaxMarks)
)

// datedOffer says that a neighbor's messages up to seq were published by the given time.
type datedOffer struct {
	seq       uint64
	published instant
}

// sendHighWaterMarks announces our high-water marks on l. A long list is dated, and begins with
// the newest origins, so that the neighbor's reserved entries go to them.
func (s *shared) sendHighWaterMarks(l *link, marks []wire.Mark) {
	if len(marks) <= marksPerDate || !s.policy().holesMayFill {
		s.sendMarks(l, wire.AppendIHave, marks)
		return
	}
	bySlot := make([]*origin, s.log.Slots())
	for _, o := range s.origins {
		bySlot[o.Slot] = o
	}
	age := func(m wire.Mark) instant { return s.now - bySlot[m.Number].Published }
	slices.SortStableFunc(marks, func(a, b wire.Mark) int { return cmp.Compare(age(a), age(b)) })
	for list := range slices.Chunk(marks, marksPerDate) {
		s.send(l, wire.AppendNote(nil, wire.Note{Kind: noteAged, Age: age(list[0])}))
		if !l.far.Answers && l.views[0].named {
			// A neighbor that knows no notes takes one for a new definition of origin 0.
			s.sendOrigin(l, &bySlot[0].Origin)
		}
		s.send(l, wire.AppendIHave(nil, list))
	}
}

// dateOffer records when the message of a neighbor's mark was published. The record belongs to the
// link, so it outlives an eviction of the origin.
func (in *inbound) dateOffer(m wire.Mark, published instant) {
	if n := &in.names[m.Number]; m.Seq > n.offer.seq {
		n.offer = datedOffer{m.Seq, published}
	}
}

// offeredOrigin is like originOf, for a frame that offers messages of the origin.
func (t *Tree) offeredOrigin(l *link, number int) *origin {
	o := t.originOf(l, number)
	l.view(o).offer = l.in.names[number].offer
	return o
}

// oldestEvictable returns the origin whose last known message is oldest, and that message's date. It
// spares an origin with a seat until the last eighth of the retention time, on which readers of old
// messages do not rely.
func (t *Tree) oldestEvictable() (oldest *origin, date instant) {
	nearlyExpired := t.now - t.cfg.Retain + t.cfg.Retain/8
	date = never
	for _, o := range t.origins {
		if o == t.self || o.lastPublished() >= date {
			continue
		}
		_, published := t.atStake(o)
		published = max(published, o.lastPublished())
		spared := o.seats != nil && (o.Upto == 0 || published >= nearlyExpired)
		if published < date && !spared {
			oldest = o
			date = published
		}
	}
	return oldest, date
}

// isOutdated reports whether a named origin is known to be no newer than one that was evicted for
// its age. Such an origin gets no seat, because it would displace a newer one for days.
func (t *Tree) isOutdated(n *named) bool {
	published := n.origin.lastPublished()
	if n.offer.seq > n.origin.Upto {
		published = max(published, n.offer.published)
	}
	return unknown < published && published <= t.evictedUpto
}
