package plumtree

import (
	"cmp"
	"slices"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// When its table of origins is full, a peer with a disk evicts the origin whose last message is
// oldest. It must decide when a neighbor first names a new origin, which is before any message of
// that origin has arrived. So neighbors say how old the messages are that they announce. Without
// those dates, two peers with full tables would evict each other's newest origins.

const (
	// noteAged says that the messages of the marks in the next IHAVE are at least Age old.
	noteAged wire.NoteKind = "aged"
	// marksPerDate is how many announced origins share one date, which is that of the newest of
	// them. So the neighbor misjudges the order of at most this many origins. A list that is no
	// longer than this is sent without dates.
	marksPerDate = min(32, wire.MaxMarks)
)

// datedOffer says that a neighbor's messages up to seq were published by the given time.
type datedOffer struct {
	seq       uint64
	published instant
}

// sendHighWaterMarks announces our high-water marks on l. In a mesh with disks, or with a long
// retention, a long list is sent with dates, and begins with the newest origins. The neighbor
// protects the first origins that a link names from eviction, and the newest deserve that most.
func (s *shared) sendHighWaterMarks(l *link, marks []wire.Mark) {
	mayBeOld := s.policy().holesMayFill || s.cfg.Retain > journal.BriefRetain
	if len(marks) <= marksPerDate || !mayBeOld {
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

// offeredOrigin returns the origin to which the neighbor on l has assigned the given number, as
// originOf does. It also records the date of the neighbor's last announced message, which decides
// when the origin is evicted.
func (t *Tree) offeredOrigin(l *link, number int) *origin {
	o := t.originOf(l, number)
	l.view(o).offer = l.in.names[number].offer
	return o
}

// oldestEvictable returns the origin to evict from a full table, and the date of its last known
// message. That is the origin whose last message is oldest, except that one-shot senders go first.
//
// Each link reserves entries for the first origins that it names, so that a flood of invented
// origins on one link cannot evict those of the others. Such an origin is spared until its last
// message is in the last eighth of the retention time: with 8 days, until it is 7 days old. Readers
// of old messages are not promised that eighth, so they lose nothing that they rely on.
func (t *Tree) oldestEvictable() (oldest *origin, date instant) {
	nearlyExpired := t.now - t.cfg.Retain + t.cfg.Retain/8
	sparesMachines := t.sparesMachines()
	date = never
	for _, o := range t.origins {
		if o == t.self || o.lastPublished() >= date {
			continue
		}
		_, published := t.atStake(o)
		published = max(published, o.lastPublished())
		spared := o.seats != nil && (o.Upto == 0 || published >= nearlyExpired)
		spared = spared || sparesMachines && t.isMachineWithMessages(o)
		if published < date && !spared {
			oldest = o
			date = published
		}
	}
	return oldest, date
}

// isOutdated reports whether the last message of an origin that a neighbor names is no newer than
// that of an origin which we have already evicted. Such an origin gets no reserved entry in the
// table, because it would keep a newer one out for days.
func (t *Tree) isOutdated(n *named) bool {
	published := n.origin.lastPublished()
	if n.offer.seq > n.origin.Upto {
		published = max(published, n.offer.published)
	}
	return unknown < published && published <= t.evictedUpto
}
