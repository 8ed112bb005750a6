package plumtree

import (
	"slices"

	"hearsay/peer/journal"
)

// The waiting side of backfill: whether a hole may still be filled, and when it is given up.

// waitsSince is since when nothing has come for a hole. A later hole does not prolong that, or a peer that falls behind again and
// again would give up none.
func (o *origin) waitsSince(h *journal.Hole) instant { return max(h.Opened, o.backfill.progressAt) }

// dateHole notes when a message was published that we did not take. If it is the last of a hole, readers need not wait for that until
// the later messages expire too.
func (o *origin) dateHole(seq uint64, published instant) {
	for h := range o.Awaited {
		if h.High == seq {
			h.At = min(h.At, published)
		}
	}
}

// followDisk pauses backfill while the disk is behind. The time of a pause does not count against a hole.
func (b *backfill) followDisk() {
	wasPaused := b.pausedAt != never
	switch {
	case len(b.incomplete.list) == 0 || !b.log.DiskBehind():
		b.pausedAt = never
	case !wasPaused:
		b.pausedAt = b.now
		b.stats.Limits["disk-behind"]++
	}
	if !wasPaused && b.pausedAt == never {
		return
	}
	for _, o := range b.incomplete.list {
		o.backfill.progressAt = b.now
		o.Stalled = b.isStalled()
	}
}

// isStalled reports whether the disk has kept backfill waiting for as long as readers should.
func (b *backfill) isStalled() bool { return b.pausedAt <= b.now-unclaimedPatience }

// mayRegain reports whether a neighbor may have messages of o that we have given up, and has yet to be asked for them.
func (b *backfill) mayRegain(o *origin) bool {
	top := b.log.Wants(&o.Origin, o.Upto)
	if top == 0 || b.expired(o.Top().At) {
		return false
	}
	return slices.ContainsFunc(b.links, func(l *link) bool {
		v := l.view(o)
		return l.counts() && (!l.backfill.spent && min(v.has, top) > v.backfill.lack.upto || b.searchesSmallLog(l, o))
	})
}

// searchesSmallLog reports whether a neighbor with less room has announced a message of o below its GAP, which has yet to come.
func (b *backfill) searchesSmallLog(l *link, o *origin) bool {
	v := &l.view(o).backfill
	return l.far.LessRoom && (l == b.from && v.asked > 0 || b.splits(o, b.log.Wants(&o.Origin, v.below)))
}

// reviewHoles gives up the holes that no longer come, and reports whether we await no history.
func (b *backfill) reviewHoles() (done bool) {
	done = true
	for _, o := range b.incomplete.list {
		for h := range o.Awaited {
			if b.hopeless(o, h) {
				b.lose(o, o.GiveUp(h), h.High)
				b.repair.announce.soon()
			}
		}
		if b.pending(o) > 0 || o.Upto == 0 && b.repair.waitsFor(o) {
			done = false
		}
		// A GAP may be a lie, so we go on asking for the highest hole, as long as the log can take it.
		switch wants := b.log.Wants(&o.Origin, o.Upto) > 0; {
		case !done, wants && !b.policy().keepsForDays:
			b.askIn(holeCheckEvery)
		case wants: // for days
			b.askIn(givenUpCheckEvery)
		}
	}
	return done
}

// hopeless reports whether readers should go on without the messages of a hole.
func (b *backfill) hopeless(o *origin, h *journal.Hole) bool {
	switch {
	case b.outwaited(o.waitsSince(h)), b.unclaimedTooLong(o, h):
		return true
	case b.log.Wants(&o.Origin, h.High) == 0:
		return true
	case b.expired(h.At) && b.now-b.cameAt >= holeClaimPatience:
		return true
	case b.expired(h.At-lastCall) && !b.claimed(o, h):
		return true
	}
	return b.anyView(o, func(v *view) bool { return b.believes(v, o, h) })
}

// claimed reports whether some neighbor may have a message of a hole.
func (b *backfill) claimed(o *origin, h *journal.Hole) bool {
	return b.anyView(o, func(v *view) bool { return min(v.has, h.High) > max(v.backfill.lack.upto, h.Low) })
}

// isClaimed reports whether some neighbor may have history of o that we await.
func (b *backfill) isClaimed(o *origin) bool {
	for h := range o.Awaited {
		if b.claimed(o, h) {
			return true
		}
	}
	return o.Upto == 0 && b.pending(o) > 0
}

// unoffered is how many messages in the holes of o we would keep, and no neighbor has.
func (b *backfill) unoffered(o *origin) (n uint64) {
	for h := range o.Holes {
		wanted := !b.expired(h.At) && h.At > b.log.Horizon()
		if wanted && (!h.Awaited || !b.claimed(o, &h)) {
			n += h.High - h.Low
		}
	}
	return n
}

// unsearched reports whether a neighbor may yet announce a message of a hole, in a mesh with disks. A search that has long
// brought nothing does not count, or the GAP of a disk that gives up after 30 s would begin another wait.
func (b *backfill) unsearched(o *origin, h *journal.Hole) bool {
	recent := b.now-max(o.waitsSince(h), b.linkedAt) < holeClaimPatience
	return b.policy().holesMayFill && recent && slices.ContainsFunc(b.links, func(l *link) bool {
		return l.backfill.unfinished || l.view(o).backfill.older > h.Low
	})
}

// believes reports whether a neighbor says that a hole is gone, and we believe it.
func (b *backfill) believes(v *view, o *origin, h *journal.Hole) bool {
	said := &v.backfill.lack
	if !said.gone || said.upto < h.High {
		return false
	}
	waited := b.now - max(said.goneSince, b.cameAt)
	if b.claimed(o, h) || b.unsearched(o, h) {
		return waited >= holeClaimPatience
	}
	agrees := func(other *view) bool {
		return other != v && other.backfill.lack.gone && other.backfill.lack.upto > h.Low
	}
	return waited >= holePatience || b.anyView(o, agrees)
}
