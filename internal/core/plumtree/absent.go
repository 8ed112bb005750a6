package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/loss"
	"hearsay/internal/core/planted"
)

// Messages that no neighbor has may still be in the data folder of a machine that is off or
// unreachable. A peer with a data folder waits for that machine, and does not move its readers past
// the missing range (the hole).
//
// For example, a till publishes messages 1 to 90. We have 51 to 90, and the only machine with 1 to
// 50 is off for the weekend. Our readers get the till's messages in order on Monday, and those of
// other publishers meanwhile.
//
//   - The hole has no timeout while the roster lists a machine with a data folder as missing or
//     stopped. A publisher that the roster does not know counts as such a machine, because its
//     entry may not have arrived yet. If some peers have no folder, it may be one of those, and
//     counts for only ten minutes. It does not count if our folder is damaged.
//   - After 30 seconds the hole is suspended: it then holds back only the later messages of its
//     origin. Values, reads by time and the state "complete" no longer wait for it.
//   - The wait ends 30 seconds after the last such machine has returned or was removed. It also
//     ends before the later messages would leave the log, and when a neighbor reports the hole as
//     gone.
//   - A peer does not wait for messages that it has deleted for their age or for lack of space, or
//     that it has given up before a restart (journal.Origin.IsAbandoned).
//   - A peer does not wait for the messages of its own run. So a publisher that is running and
//     reachable is never held back for long.

// lastCallShare sets the latest end of the wait for a machine: 1/256 of the retention time before
// the missing messages expire. With a retention of seven days, readers then have 39 minutes to get
// the later messages before those expire too.
const lastCallShare = 256

// suspendedCheckEvery is how often we check the holes that wait for a switched-off machine.
const suspendedCheckEvery = time.Second

// Suspension describes the missing messages that the peer waits for, because machines that are off
// or unreachable may have them. The zero value means that there are none.
type Suspension struct {
	Machines   []string // The sorted names of the machines.
	Publishers []string // The sorted names of the publishers whose later messages are held back.
	Messages   uint64   // The number of messages in the holes.
}

// UseSite gives t the roster, the list of the mesh's machines. Without it, t never extends a wait
// for missing messages because a machine is off.
func (t *Tree) UseSite(site loss.Site) {
	t.backfill.site = site
	t.log.Evidence().UseSite(site)
}

// Suspended returns the machines that t waits for, and the publishers whose messages are held back.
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

// Unoffered returns the missing messages that no neighbor has offered for over 30 seconds, and for
// which the peer waits for no particular machine. They hold readers back until their timeout. The
// machine that has them, or this peer, has no data folder.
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
	if intact && !o.Local && b.mayAwaitUnknown(o) && !b.site.Knows(o.Name, o.EstimatedPublished()) {
		names = append(names, o.Name)
	}
	return names
}

// mayAwaitUnknown reports whether the holes of o may still wait for a publisher that the roster does
// not know. Among peers without a data folder it may be a program that never returns, so the wait
// then ends after maxWait.
func (b *backfill) mayAwaitUnknown(o *origin) bool {
	for h := range o.Awaited {
		if !b.outwaited(o.waitsSince(h)) {
			return true
		}
	}
	return b.log.Evidence().OnlyFolders()
}

// notePause detects that this process was suspended, from a periodic check that is five seconds
// late or more. No message could arrive during the pause, and the roster does not know yet which
// machines are reachable now. So all holes get another 30 seconds before they may time out.
func (b *backfill) notePause() {
	if b.now-b.due < briefPatience || !b.policy().keepsForDays {
		return
	}
	for _, o := range b.incomplete.list {
		o.backfill.awaitedUntil = b.now + unclaimedPatience
	}
}

// followMachines extends the wait for the holes of o while a machine that may have them is off or
// unreachable. It also marks o as suspended if all its holes have waited for 30 seconds, and no
// neighbor offers them. Readers then no longer count them as about to arrive.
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
// Even a reachable machine may be behind a slow line, and have much else to send first. So if a
// neighbor offers the messages, or their publisher is reachable through other peers and has a data
// folder, we wait until no backfill has arrived for ten minutes (maxWait). If the publisher lacks
// the messages too, it gives up first, and its GAP frame reaches us. So it must not wait for a namesake.
func (b *backfill) awaitsMachine(o *origin, h *journal.Hole) bool {
	if b.site == nil || !b.policy().keepsForDays || !b.mayOutlast(o, h) {
		return false
	}
	until := o.backfill.awaitedUntil
	if b.claimed(o, h) || !o.Local && b.site.IsDistantFolder(b.when(b.now), o.Name) {
		until = max(until, o.waitsSince(h), b.cameAt) + maxWait
	}
	return b.now < until
}

// wasLeftAlone reports whether the holes of o have waited for machines that were off, and this peer
// has no link at all. If the operator then removes those machines from the roster, the wait must
// end, and not continue until some neighbor appears.
func (b *backfill) wasLeftAlone(o *origin) bool { return o.backfill.wasSuspended && len(b.links) == 0 }

// mayOutlast reports whether hole h may wait beyond its usual timeout, for a machine that is off.
// It may not in these cases:
//
//   - We have given the messages up before, and no neighbor offers them.
//   - They are about to expire, or the later messages or their origin are close to eviction here.
//     Readers would then lose those too.
//   - A neighbor with a shorter retention or a smaller log has reported them as gone.
func (b *backfill) mayOutlast(o *origin, h *journal.Hole) bool {
	if o.IsAbandoned(h) && !b.claimed(o, h) {
		return false
	}
	if planted.On(planted.AwaitBriefly) && b.now-o.waitsSince(h) > 15*time.Minute {
		return false
	}
	hasTime := !b.expired(h.At - b.cfg.Retain/lastCallShare)
	return hasTime && h.At > b.log.Brink() && b.keepsEntry(o) && !b.isEvictedNearby(o, h)
}

// isEvictedNearby reports whether a neighbor with a shorter retention or a smaller log than ours
// has reported the messages of hole h as gone.
func (b *backfill) isEvictedNearby(o *origin, h *journal.Hole) bool {
	return b.anyView(o, func(v *view) bool { return v.backfill.evicted(h) })
}

// originBrink caches the date up to which origins are close to eviction. Computing it sorts the
// whole table of origins.
type originBrink struct {
	date  instant
	until instant // when to compute date again

	sparesMachines bool // only one-shot senders are evicted
}

// keepsEntry reports whether o is far from being evicted from the table of origins.
func (b *backfill) keepsEntry(o *origin) bool {
	if o.seats != nil {
		return true
	}
	if b.now >= b.brink.until {
		b.brink = originBrink{b.log.OriginBrink(), b.now + suspendedCheckEvery, b.sparesMachines()}
	}
	return o.Published > b.brink.date || b.brink.sparesMachines && !o.oneShot
}

// evicted reports whether the neighbor has dropped hole h, and has lower retention limits than
// ours.
func (v *backfillView) evicted(h *journal.Hole) bool { return v.lack.limited && v.lack.upto >= h.High }
