package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// A peer with a disk begins with what it has saved. That is history to it: readers get it only if they resume, or ask for
// history. It keeps messages for days, so it differs from other peers in this:
//
//   - Its table has room for 10,000 origins.
//   - After a power cut all peers may await the same hole. One that no neighbor has is given up after 30 seconds without news.
//   - It takes 5 seconds if the peer had no neighbor before it stopped, or if the hole is the beginning of an origin and the log is
//     more than half full: then the beginning was evicted. Damage may take the note that it had a neighbor. So a damaged disk
//     with messages of other names has the 30 seconds.

const (
	// maxSavedOrigins is the size of the table at a peer with a disk: as many as frames can number.
	maxSavedOrigins = wire.MaxNumber + 1
	// unclaimedPatience is how long a peer with a disk awaits a hole that no neighbor has: an honest guess at how far apart
	// machines boot. briefPatience is how long if the hole is unlikely to be filled: enough to find the peers that run.
	unclaimedPatience = 30 * time.Second
	briefPatience     = 5 * time.Second
	// givenUpCheckEvery is how often it looks at holes that it no longer awaits. A new link is asked for them at once.
	givenUpCheckEvery = 10 * time.Second
)

// Restore fills the log from a disk, and uses s up. It is called once, before anything else happens.
func (t *Tree) Restore(now time.Time, s *journal.Saved) journal.Restored {
	t.Advance(now)
	meet := func(id wire.Origin, name string) *journal.Origin {
		o := t.byName[id]
		if o == nil {
			o = t.meet(id, name)
		}
		return &o.Origin
	}
	t.room = maxSavedOrigins
	t.word.startedAt = t.now
	damaged := s.Damaged
	did := t.log.Restore(s, journal.Table{Room: t.room - len(t.origins), Meet: meet, Clock: t.clock})
	for _, o := range t.origins {
		if o.Upto > 0 {
			o.movedAt = o.Published
			o.taken = int(min(o.Upto-min(o.Upto, o.Pending()), maxSavedOrigins))
			t.backfill.onHole(o)
			t.backfill.mayHaveLinked = t.backfill.mayHaveLinked || damaged && o.Name != t.cfg.Name
		}
	}
	if did.Forgotten > 0 {
		t.stats.Limits["origins"]++
	}
	return did
}

// mayReturn reports whether lost messages of o may still be on a disk that is off. The last was published at the given time.
// They then become a hole, since a number that is jumped can never be taken, nor passed on to newcomers.
func (s *shared) mayReturn(o *origin, published instant) bool {
	return s.policy().holesMayFill && o.MaySplit() && !s.expired(published)
}

// unclaimedTooLong reports whether a hole that no neighbor has was awaited long enough. That is for a peer with a disk, and for a
// hole that is gone at a neighbor with smaller limits.
func (b *backfill) unclaimedTooLong(o *origin, h *journal.Hole) bool {
	goneThere := func(v *view) bool { return v.backfill.lack.limited && v.backfill.lack.upto >= h.High }
	if !b.policy().keepsForDays && !b.anyView(o, goneThere) {
		return false
	}
	linked := slices.ContainsFunc(b.links, func(l *link) bool { return l.ready && !l.sender })
	bytes, limit := b.log.Size()
	evicted := h.Low == 0 && bytes > limit/2
	lone := !linked && !b.log.WasLinked() && b.linkedAt == unknown
	patience := unclaimedPatience
	switch {
	case evicted, lone && !b.mayHaveLinked:
		patience = briefPatience
	case !linked && !lone:
		return false
	}
	// New links do not put it off for ever: maxWait counts from the last progress.
	return b.now-max(o.waitsSince(h), b.linkedAt) >= patience && !b.claimed(o, h)
}
