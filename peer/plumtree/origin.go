package plumtree

import (
	"slices"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// origin is what we know of one publisher.
type origin struct {
	// Upto is our mark: every message up to Upto has come, or was given up before a later one came. Only a message moves
	// it, never a neighbor's word. Slot is its place in every link's views, and its number on every link.
	journal.Origin
	forgotten  bool
	taken      int       // messages
	share      *int      // counts its seat; nil if it has none. It outlives the link whose share it is.
	by         wire.Conn // that brought message Upto
	touched    instant   // when Upto last moved
	rumorSince instant   // when Rumor last grew
	holeSince  instant   // when a hole last opened, or history last came for one
	asked      uint64    // the first message that the last graft was for

	missing
}

// after is the number after which we expect l to push the messages of o.
func (l *link) after(o *origin) uint64 {
	if o.Upto == 0 {
		return l.views[o.Slot].skip
	}
	return o.Upto
}

// originOf is the origin that one of the far side's numbers stands for. It makes an entry if there is none. If the link's
// share has a seat left, the origin gets it, and stays in the table until it has long been silent.
func (t *Tree) originOf(l *link, number int) *origin {
	n := &l.names[number]
	if n.origin == nil || n.origin.forgotten {
		if n.origin = t.byName[n.name]; n.origin == nil {
			n.origin = t.meet(n.name, n.publisher)
		}
	}
	if n.origin.share == nil && *l.seats < maxShare && t.seated < maxSeated {
		n.origin.share, *l.seats, t.seated = l.seats, *l.seats+1, t.seated+1
	}
	return n.origin
}

// makeRoom forgets an origin that has no seat. Of a few that are drawn it takes the one of which the fewest messages have
// come, and of several the one that has been silent for longest. It spares our own if it can.
func (t *Tree) makeRoom() {
	var least *origin
	for i := 0; i < roomDraws || least == nil; i++ {
		o := t.origins[t.rng.IntN(len(t.origins))]
		stays := o == t.self || o.share != nil || i < roomDraws && o.Own
		if !stays && (least == nil || o.taken < least.taken || o.taken == least.taken && o.touched < least.touched) {
			least = o
		}
	}
	t.stats.Limits["origins"]++
	t.forget(least)
}

// meet makes an entry for an origin that we do not know.
func (t *Tree) meet(name wire.Origin, publisher string) *origin {
	if len(t.origins) >= maxOrigins {
		t.makeRoom()
	}
	o := &origin{Origin: journal.Origin{ID: name, Name: publisher, Published: unknown, RumorAt: unknown}, touched: t.now}
	t.log.Meet(&o.Origin)
	for _, l := range t.links {
		l.views = append(l.views, make([]view, t.log.Slots()-len(l.views))...)
	}
	t.byName[name] = o
	t.origins = append(t.origins, o)
	return o
}

// forget drops what we know of an origin, its messages too.
func (t *Tree) forget(o *origin) {
	t.lose(o, o.Owed(), o.Top().High)
	if o.share != nil {
		*o.share--
		t.seated--
	}
	for _, l := range t.links {
		o.Announced(l.views[o.Slot].has, t.now)
		l.views[o.Slot] = view{}
	}
	t.found(o)
	o.forgotten = true
	delete(t.byName, o.ID)
	t.origins = slices.DeleteFunc(t.origins, func(x *origin) bool { return x == o })
	t.log.Forget(&o.Origin)
}

// sweep evicts what has expired and forgets origins that have long been silent. They are remembered for three windows after
// their last message, so that none comes twice. A neighbor may have received that one window after us, and announce it for
// another; the third is for slow clocks.
func (t *Tree) sweep() {
	if !planted.On(planted.KeepTooLong) {
		t.log.Expire(t.now - t.cfg.Retain)
	}
	for i := len(t.origins) - 1; i >= 0; i-- {
		o := t.origins[i]
		if t.expired(o.RumorAt) || t.outwaited(max(o.rumorSince, o.touched)) {
			t.lose(o, o.Lacks(o.Rumor, o.RumorAt), o.Rumor)
		}
		if o != t.self && !o.waiting && t.now-max(o.touched, o.RumorAt) > 3*t.cfg.Retain {
			t.forget(o)
		}
	}
	t.sweepAt = t.now + max(min(t.cfg.Retain, maxWait)/8, sweepEvery)
}
