package plumtree

import (
	"maps"
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// past is a run of skipped messages that a newcomer fetches for a neighbor or a reader.
type past struct {
	after uint64 // it begins behind this one,
	upto  uint64 // has come so far, and ends where the origin's own run begins
	last  journal.Place
	moved instant // when a message of it came, or it was first asked for
	askAt instant // when to ask for it again
}

// onSkip decides whether we are owed what l skips. If so, it has to push that after all.
func (t *Tree) onSkip(l *link, o *origin, seq uint64, at instant) {
	v := &l.views[o.Slot]
	v.has = max(v.has, seq)
	read := t.readBy[journal.Publisher(o.ID)]
	switch {
	case o.Upto == 0 && (at < t.since || at < t.log.Since && seq <= read): // a run that has begun goes on without a hole
		v.owed, o.Published = 0, at
		if seq > o.Skipped {
			o.Skipped, o.SkippedAt = seq, at
			t.toldSoon()
		}
	case t.expired(at): // it was owed to us, and nobody keeps it
		t.onGap(l, o, seq, at)
	default:
		if v.owed, o.whole = seq, true; o.Upto == 0 && at < t.log.Since && read > o.Skipped { // our run begins behind what our readers have
			o.Skipped, o.SkippedAt = read, at
		}
		t.miss(o)
	}
}

// fetch has the skipped messages of o after seq fetched, for a neighbor or a reader. A neighbor does not wait for them
// here: it grafts us again, and gets them like any others once they have come.
func (t *Tree) fetch(o *origin, seq uint64) {
	if planted.On(planted.NoFetch) || o.past != nil && o.past.after <= seq {
		return
	}
	if o.past != nil {
		seq = 0 // or somebody could have us begin anew all the time
	}
	o.past = &past{after: seq, upto: seq, moved: t.now, askAt: t.now}
	o.Fetching, t.fetchAt = true, t.now
}

// ask asks every neighbor for what is fetched and does not come. It may have that without having said so, since it knows
// that we do not wait for it.
func (t *Tree) ask() {
	t.fetchAt = never
	var due []*origin
	for _, o := range t.origins {
		if o.past != nil && !t.fetched(o) {
			if o.past.askAt <= t.now {
				o.past.askAt = t.now + fetchEvery
				due = append(due, o)
			}
			t.fetchAt = min(t.fetchAt, o.past.askAt)
		}
	}
	for _, l := range t.links {
		if len(due) > 0 {
			t.tell(l, true) // or it would push what we have got from others
			marks := t.marks[:0]
			for _, o := range due {
				marks = t.lacks(l, o, o.past.upto, marks)
			}
			t.sendGraft(l, marks)
		}
	}
}

// onFetched takes the next of the skipped messages.
func (t *Tree) onFetched(o *origin, a *arrival) {
	p := o.past
	p.last = t.keep(o, journal.Entry{Seq: a.Seq, Published: a.published, Before: a.published, Prev: p.last}, a.Msg, wire.SpanID{})
	p.upto, p.moved, p.askAt = a.Seq, t.now, t.now+fetchEvery
	t.fetched(o)
}

// fetched ends the fetch if all messages have come, or a neighbor says that they are gone; or after a while, and whoever
// wants them asks again: their last holder may be cut off. It reports whether it did.
func (t *Tree) fetched(o *origin) bool {
	p, idle := o.past, t.now-o.past.moved
	gone := slices.ContainsFunc(t.links, func(l *link) bool { return l.views[o.Slot].gone >= o.Skipped })
	switch {
	case p.upto >= o.Skipped, gone && idle >= gapPatience:
		o.Skipped = min(o.Skipped, p.after)
		t.log.Join(&o.Origin, p.last)
		for _, l := range t.links {
			t.tell(l, true) // they need not push our own run, too
		}
	case idle < claimPatience:
		return false
	}
	o.past = nil
	t.log.Fetched(&o.Origin)
	return true
}

// Resume returns a Reader that goes on from a position: it is owed what comes behind that, as far as this peer or a
// neighbor keeps it. A peer that has just started gets that at once from one neighbor; one that has begun with later
// messages fetches the earlier ones.
func (t *Tree) Resume(now time.Time, p *journal.Position, own bool) journal.Reader {
	t.begin(now)
	r, read := t.log.Resume(now, p, own)
	t.since = min(t.since, r.Since)
	if t.readBy == nil {
		t.readBy = maps.Clone(read)
	}
	for publisher, seq := range t.readBy { // what all resumed readers have
		t.readBy[publisher] = min(seq, read[publisher])
	}
	for _, o := range t.origins {
		if read, wanted := r.Wants(&o.Origin); wanted && !t.expired(o.SkippedAt) {
			t.fetch(o, read)
		}
	}
	return r
}

// Log is what readers on this machine read.
func (t *Tree) Log() *journal.Log { return &t.log }
