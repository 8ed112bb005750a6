package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// The table of origins.
//
//   - It has room for 4,096, or 10,000 with a disk ("origins"). The first 512 that each link names get a reserved entry, or seat, up to 2,048 in all. A
//     full table never forgets those to make room, not even when the link is gone.
//   - An origin is forgotten after three retention windows of silence, except for its mark, so that no message comes twice. A
//     neighbor may have received its last message one window after us, and announce it for another. The third is for slow clocks.

const (
	// maxOrigins is the size of the table. At the limit, a new origin takes the place of one out of roomDraws that have no
	// seat. Each link gives maxShare seats, all together maxSeated, so that there is always room.
	maxOrigins = 4096
	maxSeated  = maxOrigins / 2
	maxShare   = maxOrigins / 8
	roomDraws  = 16
	// sweepEvery is how often expired messages are looked for, at most. Usually it is eight times in a window.
	sweepEvery = time.Second
)

// origin is what we know of one publisher.
type origin struct {
	// Upto is our mark: every message up to Upto has come, lies in a hole, or was given up. Only a message moves it, never a
	// neighbor's word. Slot is its place in every link's views, and its number on every link.
	journal.Origin
	movedAt   instant // when Upto last moved
	taken     int     // how many messages have moved it
	seats     *int    // the count of the link that gave it a seat; nil if it has none
	forgotten bool

	firstDelivered uint64 // the lowest number that was counted as delivered; 0 if none was

	repair   repairOrigin
	backfill backfillOrigin
}

// table is the state of the table of origins, beside shared.origins.
type table struct {
	byName  map[wire.Origin]*origin
	room    int     // for how many origins
	seated  int     // origins that have a seat
	sweepAt instant // when to look for what has expired
}

// originOf is the origin that one of the far side's numbers stands for. It makes an entry if there is none.
func (t *Tree) originOf(l *link, number int) *origin {
	n := &l.in.names[number]
	if n.origin == nil || n.origin.forgotten {
		n.origin = t.byName[n.name]
	}
	if n.origin == nil {
		n.origin = t.meet(n.name, n.publisher)
	}
	if n.origin.seats == nil && *l.seats < maxShare && t.seated < maxSeated {
		n.origin.seats = l.seats
		*l.seats++
		t.seated++
	}
	return n.origin
}

// meet makes an entry for an origin that we do not know.
func (t *Tree) meet(name wire.Origin, publisher string) *origin {
	if len(t.origins) >= t.room {
		t.makeRoom()
	}
	o := &origin{Origin: journal.Origin{ID: name, Name: publisher, Published: unknown, RumorAt: unknown}, movedAt: t.now}
	t.log.Meet(&o.Origin)
	for _, l := range t.links {
		if cap(l.views) < t.log.Slots() { // append would copy a large table five times over, within one turn
			l.views = slices.Grow(l.views, min(len(l.views), max(t.room-len(l.views), 0)))
		}
		l.views = append(l.views, make([]view, t.log.Slots()-len(l.views))...)
	}
	t.byName[name] = o
	t.origins = append(t.origins, o)
	t.backfill.incomplete.meet(o)
	return o
}

// makeRoom forgets an origin that has no seat. Of a few that are drawn it takes the one of which the fewest messages have
// come, and of several the one that has been silent for longest. It spares our own former epochs if it can.
func (t *Tree) makeRoom() {
	var least *origin
	for i := 0; i < roomDraws || least == nil; i++ {
		o := t.origins[t.rng.IntN(len(t.origins))]
		if o == t.self || o.seats != nil || i < roomDraws && o.Own {
			continue
		}
		if least == nil || t.mattersLess(o, least) {
			least = o
		}
	}
	t.stats.Limits["origins"]++
	t.forget(least)
}

// mattersLess reports whether to forget o rather than another origin. With a disk the table fills over weeks, so many of its origins
// have only expired messages. Those go first.
func (t *Tree) mattersLess(o, other *origin) bool {
	if t.policy().keepsForDays && t.expired(o.movedAt) != t.expired(other.movedAt) {
		return t.expired(o.movedAt)
	}
	return o.taken < other.taken || o.taken == other.taken && o.movedAt < other.movedAt
}

// forget drops what we know of an origin, its messages too.
func (t *Tree) forget(o *origin) {
	t.lose(o, o.Owed(), o.Top().High)
	if o.seats != nil {
		*o.seats--
		t.seated--
	}
	for _, l := range t.links {
		o.Announced(l.view(o).has, t.now)
		*l.view(o) = view{}
	}
	t.repair.settle(o)
	t.backfill.incomplete.remove(o)
	o.forgotten = true
	delete(t.byName, o.ID)
	i := slices.Index(t.origins, o)
	t.origins = slices.Delete(t.origins, i, i+1)
	t.log.Forget(&o.Origin)
}

// sweep evicts what has expired and forgets origins that have long been silent, if that is due.
func (t *Tree) sweep() {
	if t.now < t.sweepAt {
		return
	}
	if !planted.On(planted.KeepTooLong) {
		t.log.Expire(t.now - t.cfg.Retain)
	}
	t.sweepAt = t.now + max(min(t.cfg.Retain, maxWait)/8, sweepEvery)
	for i := len(t.origins) - 1; i >= 0; i-- {
		o := t.origins[i]
		t.sweepBy(t.repair.expireRumor(o))
		silentFor := t.now - max(o.movedAt, o.RumorAt)
		if o != t.self && !t.repair.waitsFor(o) && silentFor > 3*t.cfg.Retain {
			t.forget(o)
		}
	}
}

// sweepBy has the next sweep take place at a time, if that is sooner.
func (t *Tree) sweepBy(at instant) { t.sweepAt = min(t.sweepAt, max(at, t.now+sweepEvery)) }
