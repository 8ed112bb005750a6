package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// This file maintains the origin table, which has one entry for each origin (one run of a publisher).
//
//   - The table holds 4,096 origins, or 10,000 at a peer with a disk. A full table evicts an origin, which is counted in
//     Stats.Limits["origins"]. The first 512 origins that each link names get a reserved entry, called a seat, up to 2,048
//     in all. An origin with a seat is not evicted to make room, even after its link has closed.
//   - At a peer with a disk, days of short-lived senders can fill the table. Such a peer evicts the
//     origin whose last message is oldest (origin_age.go).
//   - One-shot senders are evicted before machines (origin_one_shot.go).
//   - An origin is forgotten after three retention windows of silence. Only its high-water mark is kept, to reject
//     duplicates. Three windows are needed because a neighbor may receive the last message one window after us, and announce
//     it for a second one. The third allows for slow clocks.

const (
	// maxOrigins is the size of the origin table. When the table is full, a new origin evicts one of roomDraws randomly
	// drawn origins. Origins with a reserved entry (a seat) are exempt. Each link may reserve maxShare entries, and all
	// links together maxSeated, so that some origin can always be evicted.
	maxOrigins = 4096
	maxSeated  = maxOrigins / 2
	maxShare   = maxOrigins / 8
	roomDraws  = 16
	// sweepEvery is the minimum interval between two scans for expired messages. The usual interval is an eighth of the
	// retention time.
	sweepEvery = time.Second
)

// origin is what we know of one publisher.
type origin struct {
	// Origin.Upto is our high-water mark: every message up to Upto was received, lies in a hole, or was given up as lost.
	// Only a received message raises it, never a neighbor's claim. Origin.Slot is the origin's index in link.views, and the
	// number by which our frames refer to it.
	journal.Origin
	movedAt   instant // when Upto last rose
	taken     int     // how many messages have raised Upto
	seats     *int    // the counter of the link that reserved this entry; nil if the entry is not reserved
	forgotten bool
	oneShot   bool // caches ID.IsOneShot

	firstDelivered uint64 // the lowest number that was counted as delivered; 0 if none was

	repair   repairOrigin
	backfill backfillOrigin
}

// table holds the index and the limits of the origin table. The list of origins itself is shared.origins.
type table struct {
	byName  map[wire.Origin]*origin
	seated  int     // the number of origins with a reserved entry
	scale   int     // divides the limits; 1 except in simulations
	sweepAt instant // when to scan next for expired messages and silent origins

	evictedUpto instant // the newest date of an origin that was evicted for its age
}

// originOf returns the origin to which the neighbor on l has assigned the given number. It adds the origin to the table if
// necessary.
func (t *Tree) originOf(l *link, number int) *origin {
	n := &l.in.names[number]
	if n.origin == nil || n.origin.forgotten {
		n.origin = t.byName[n.name]
	}
	if n.origin == nil {
		n.origin = t.meet(n.name, n.publisher)
	}
	if n.origin.seats == nil && *l.seats < maxShare/t.scale && t.seated < maxSeated/t.scale && !t.isOutdated(n) {
		n.origin.seats = l.seats
		*l.seats++
		t.seated++
	}
	return n.origin
}

// meet adds a new origin to the table. If the table is full, it evicts another origin first.
func (t *Tree) meet(name wire.Origin, publisher string) *origin {
	if len(t.origins) >= t.room {
		t.makeRoom()
	}
	o := &origin{Origin: journal.Origin{ID: name, Name: publisher, Published: unknown, RumorAt: unknown}, movedAt: t.now}
	o.oneShot = name.IsOneShot()
	t.log.Meet(&o.Origin)
	for _, l := range t.links {
		// Double the capacity. append grows large slices in small steps, and would copy them many times in one turn.
		if cap(l.views) < t.log.Slots() {
			l.views = slices.Grow(l.views, min(len(l.views), max(t.room-len(l.views), 0)))
		}
		l.views = append(l.views, make([]view, t.log.Slots()-len(l.views))...)
	}
	t.byName[name] = o
	t.origins = append(t.origins, o)
	t.backfill.incomplete.meet(o)
	return o
}

// ScaleOrigins divides the limits of the origin table. It is for simulators, and must be called before t is used.
func (t *Tree) ScaleOrigins(divisor int) {
	t.scale = divisor
	t.room = maxOrigins / divisor
}

// makeRoom evicts one origin. It counts that as a limit, unless the origin's messages have all expired.
func (t *Tree) makeRoom() {
	var o *origin
	if t.policy().keepsForDays {
		var date instant
		o, date = t.oldestEvictable()
		t.evictedUpto = max(t.evictedUpto, date)
	} else {
		o = t.drawLeast()
	}
	if o.Upto == 0 || !t.policy().keepsForDays || !t.expired(o.lastPublished()) {
		t.stats.Limits["origins"]++
	}
	t.forget(o)
}

// lastPublished returns when the origin's last known message was published.
func (o *origin) lastPublished() instant {
	if o.Rumor > o.Upto {
		return max(o.Published, o.RumorAt)
	}
	return o.Published
}

// drawLeast chooses an origin that has no reserved entry, at a peer without a disk.
// It draws a few origins at random, and returns the one with the fewest messages, among the long
// silent ones if it has drawn any. In a tie it returns the one whose last message is oldest. It avoids this peer's own earlier origins if it
// can.
func (t *Tree) drawLeast() (least *origin) {
	sparesMachines := t.sparesMachines()
	for i := 0; i < roomDraws || least == nil; i++ {
		o := t.origins[t.rng.IntN(len(t.origins))]
		if o == t.self || o.seats != nil || i < roomDraws && o.Own {
			continue
		}
		if sparesMachines && t.isMachineWithMessages(o) {
			continue
		}
		if least == nil || t.mattersLess(o, least) {
			least = o
		}
	}
	return least
}

// mattersLess reports whether to evict o rather than other.
func (t *Tree) mattersLess(o, other *origin) bool {
	messages, published := t.atStake(o)
	otherMessages, otherPublished := t.atStake(other)
	// With a long retention, old origins fill the table. A new origin has few messages, and must
	// not be evicted in their place.
	isStale := messages == 0 || t.now-published > journal.BriefRetain
	otherIsStale := otherMessages == 0 || t.now-otherPublished > journal.BriefRetain
	switch {
	case isStale != otherIsStale:
		return isStale
	case messages != otherMessages:
		return messages < otherMessages
	case published != otherPublished:
		// A peer that joins gets the history of all origins at once, so arrival says nothing of age.
		return published < otherPublished
	}
	return o.movedAt < other.movedAt
}

// atStake returns how many messages the eviction of o would discard, and when the last of them was published.
//
// That includes what neighbors offer. Otherwise a peer that returns with a full table would evict the publishers that it
// has missed before it can fetch their messages. An offer counts as one message at most, because it may be a lie.
func (t *Tree) atStake(o *origin) (messages int, published instant) {
	messages = o.taken
	published = o.Published
	for _, l := range t.links {
		v := l.view(o)
		if max(v.has, v.skip) <= o.Upto {
			continue
		}
		messages = max(messages, 1)
		if v.has > v.offer.seq { // The neighbor has not dated the message, so it may be new.
			return messages, t.now
		}
		published = max(published, v.offer.published)
	}
	return messages, published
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
	wasPaused := t.now-t.sweepAt > briefPatience && t.policy().keepsForDays
	t.sweepAt = t.now + max(min(t.cfg.Retain, maxWait)/8, sweepEvery)
	for i := len(t.origins) - 1; i >= 0; i-- {
		o := t.origins[i]
		if wasPaused { // No message could arrive meanwhile, so the wait begins again.
			o.repair.rumorSince = t.now
		}
		t.sweepBy(t.repair.expireRumor(o))
		silentFor := t.now - max(o.movedAt, o.RumorAt)
		if o != t.self && !t.repair.waitsFor(o) && silentFor > 3*t.cfg.Retain {
			t.forget(o)
		}
	}
}

// sweepBy schedules the next sweep for time at, unless one is due earlier. It never schedules one less than sweepEvery from
// now.
func (t *Tree) sweepBy(at instant) { t.sweepAt = min(t.sweepAt, max(at, t.now+sweepEvery)) }
