package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/loss"
	"hearsay/internal/core/planted"
)

// A hole that no neighbor can fill may still be in the data folder of an absent machine. A peer with
// a data folder does not move its readers past such a hole.
//
//   - The hole has no timeout while a machine with a data folder is missing or stopped. A publisher
//     that the roster does not know counts as such a machine, unless some peers have no folder or ours
//     is damaged. Its record may just not have arrived.
//   - After 30 seconds the hole is suspended: it then holds back only the later messages of its
//     origin. Values, reads by time and the state "complete" no longer wait for it.
//   - The wait ends 30 seconds after the last such machine has returned or was removed. It also ends
//     before the later messages would leave the log, and when a neighbor reports the hole as gone.
//   - A peer does not wait for messages that a retention has deleted, or that it has given up before a
//     restart (journal.IsAbandoned).
//   - A peer does not wait for the messages of its own run. So a publisher that is running and
//     reachable is never held back for long.

// lastCallShare sets when the wait for a machine ends at the latest: this fraction of the retention
// time before the hole expires. That leaves readers 39 minutes of seven days for the later messages.
const lastCallShare = 256

// suspendedCheckEvery is the interval between reviews of suspended holes.
const suspendedCheckEvery = time.Second

// Suspension describes the holes that wait for absent machines. The zero value means that none does.
type Suspension struct {
	Machines   []string // The sorted names of the machines.
	Publishers []string // The sorted names of the publishers whose later messages are held back.
	Messages   uint64   // The number of messages in the holes.
}

// UseSite gives t the peer's roster. Without one, t waits for no machine.
func (t *Tree) UseSite(site loss.Site) {
	t.backfill.site = site
	t.log.Evidence().UseSite(site)
}

// Suspended returns what t waits for.
func (t *Tree) Suspended() Suspension {
	var s Suspension
	for _, o := range t.backfill.incomplete.list {
		if o.backfill.suspended {
			s.Machines = append(s.Machines, t.backfill.absentHolders(o)...)
			s.Publishers = append(s.Publishers, o.Name)
			s.Messages += o.Pending()
		}
	}
	if len(s.Machines) == 0 {
		return Suspension{}
	}
	slices.Sort(s.Machines)
	slices.Sort(s.Publishers)
	return Suspension{slices.Compact(s.Machines), slices.Compact(s.Publishers), s.Messages}
}

// Unoffered returns the holes that no neighbor has offered for long, and that wait only for their
// timeout. The machine that has them runs an earlier release, or one of the two has no data folder.
func (t *Tree) Unoffered() Suspension {
	var s Suspension
	for _, o := range t.backfill.incomplete.list {
		for h := range o.Awaited {
			overdue := t.now-max(o.waitsSince(h), t.backfill.linkedAt) > unclaimedPatience+suspendedCheckEvery
			if overdue && t.now >= o.backfill.awaitedUntil && !t.backfill.claimed(o, h) {
				s.Publishers = append(s.Publishers, o.Name)
				s.Messages += h.High - h.Low
			}
		}
	}
	slices.Sort(s.Publishers)
	s.Publishers = slices.Compact(s.Publishers)
	return s
}

// absentHolders returns the absent machines that may have messages of o.
func (b *backfill) absentHolders(o *origin) []string {
	if b.site == nil || !b.policy().keepsForDays || o.Own || planted.On(planted.ForgetAbsent) {
		return nil
	}
	names := b.site.AbsentFolders(b.when(b.now))
	intact := !b.damaged && !o.Top().Damage
	if intact && !o.Local && b.log.Evidence().OnlyFolders() && !b.site.Knows(o.Name, o.Published-journal.LastHeld(&o.Origin)) {
		names = append(names, o.Name)
	}
	return names
}

// notePause is called when a review is due. If it is long overdue, this process was paused. All
// machines were then absent for it, and the roster has yet to find out which still are.
func (b *backfill) notePause() {
	if b.now-b.due < briefPatience || !b.policy().keepsForDays {
		return
	}
	for _, o := range b.incomplete.list {
		o.backfill.awaitedUntil = b.now + unclaimedPatience
	}
}

// followMachines records whether the holes of o wait for an absent machine.
func (b *backfill) followMachines(o *origin) {
	absent := o.Pending() > 0 && len(b.absentHolders(o)) > 0
	if absent {
		o.backfill.awaitedUntil = b.now + unclaimedPatience
	}
	o.backfill.suspended = absent
	for h := range o.Awaited {
		if b.claimed(o, h) || b.now-o.waitsSince(h) < unclaimedPatience || !b.mayOutlast(o, h) {
			o.backfill.suspended = false
		}
	}
}

// awaitsMachine reports whether hole h must not time out, because another machine may have it.
//
// A reachable machine may be behind a slow line, and have much else to send first. So we wait for a
// neighbor that claims the hole, or for its distant publisher, until no history has arrived for
// maxWait. If the publisher lacks the hole too, it gives up first, and its GAP reaches us.
func (b *backfill) awaitsMachine(o *origin, h *journal.Hole) bool {
	if b.site == nil || !b.policy().keepsForDays || !b.mayOutlast(o, h) {
		return false
	}
	until := o.backfill.awaitedUntil
	if b.claimed(o, h) || b.site.IsDistantFolder(b.when(b.now), o.Name) {
		until = max(until, o.waitsSince(h), b.cameAt) + maxWait
	}
	return b.now < until
}

// wasLeftAlone reports whether o has waited for machines, and this peer has no link. Once those
// machines are removed, it must not go on to wait for a neighbor.
func (b *backfill) wasLeftAlone(o *origin) bool { return o.backfill.wasSuspended && len(b.links) == 0 }

// mayOutlast reports whether hole h may wait beyond its timeout. It may not if it has reached the
// retention limits of a neighbor, or is close to ours, or was abandoned before.
func (b *backfill) mayOutlast(o *origin, h *journal.Hole) bool {
	if journal.IsAbandoned(&o.Origin, h) && !b.claimed(o, h) {
		return false
	}
	if planted.On(planted.AwaitBriefly) && b.now-o.waitsSince(h) > 15*time.Minute {
		return false
	}
	hasTime := !b.expired(h.At - b.cfg.Retain/lastCallShare)
	return hasTime && h.At > b.log.Brink() && b.keepsEntry(o) && !b.isEvictedNearby(o, h)
}

// isEvictedNearby reports whether a neighbor with lower retention limits has dropped hole h.
func (b *backfill) isEvictedNearby(o *origin, h *journal.Hole) bool {
	return b.anyView(o, func(v *view) bool { return v.backfill.evicted(h) })
}

// originBrink caches journal.Log.OriginBrink, which sorts the whole table.
type originBrink struct {
	date  instant
	until instant // when to compute date again
}

// keepsEntry reports whether o is far from being evicted from the table of origins.
func (b *backfill) keepsEntry(o *origin) bool {
	if o.seats != nil {
		return true
	}
	if b.now >= b.brink.until {
		b.brink = originBrink{b.log.OriginBrink(), b.now + suspendedCheckEvery}
	}
	return o.Published > b.brink.date
}

// evicted reports whether the neighbor has dropped hole h, and has lower retention limits than ours.
func (v *backfillView) evicted(h *journal.Hole) bool { return v.lack.limited && v.lack.upto >= h.High }
