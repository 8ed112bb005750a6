package plumtree

import (
	"maps"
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
	v.has, v.skip, v.skipAt, v.owed = max(v.has, seq), seq, at, false
	read := t.readBy[journal.Publisher(o.ID)]
	switch {
	case seq <= o.Upto:
	case o.Upto == 0 && (at < t.since || at < t.log.Since && seq <= read): // a run that has begun goes on without a hole
		if seq > o.Skipped || at > o.SkippedAt+startSlack {
			o.Skipped, o.SkippedAt = max(o.Skipped, seq), max(o.SkippedAt, at)
			t.retell(o, l)
		}
	case t.expired(at): // it was owed to us, and nobody keeps it
		t.onGap(l, o, seq, at)
	default:
		if v.owed = true; o.Upto == 0 && at < t.log.Since && read > o.Skipped { // our run begins behind what our readers have
			o.Skipped, o.SkippedAt = read, at
		}
		t.miss(o)
	}
}

// retell has all links but one told again where we stand with o. A SKIP or name that we passed on may be false.
func (t *Tree) retell(o *origin, but *link) {
	for _, l := range t.links {
		if l != but {
			l.views[o.Slot].told, l.views[o.Slot].named = 0, false
		}
	}
	t.toldSoon()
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
			var marks []wire.Mark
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
	p.last = t.keep(o, journal.Entry{Seq: a.Seq, Published: a.published, Before: a.before(o), Prev: p.last}, a.Msg, wire.SpanID{})
	p.upto, p.moved, p.askAt = a.Seq, t.now, t.now+fetchEvery
	t.fetched(o)
}

// fetched ends the fetch if all messages have come, or a neighbor says that they are gone; or after a while, and whoever
// wants them asks again: their last holder may be cut off. It reports whether it did.
func (t *Tree) fetched(o *origin) bool {
	p, idle := o.past, t.now-o.past.moved
	if p.upto > p.after && (p.upto >= o.Skipped || t.now >= p.askAt) { // the rest may never come
		t.log.Join(&o.Origin, p.last)
	}
	gone := t.anyView(o, func(v *view) bool { return v.gone >= o.Skipped })
	switch {
	case p.upto >= o.Skipped, gone && idle >= claimPatience, gone && idle >= gapPatience && !t.kept(o, p.upto, o.Skipped):
		if p.upto >= o.Skipped || o.Upto == 0 { // a GAP changes nothing: whoever asks later has us fetch again
			o.Skipped = min(o.Skipped, p.after)
		}
		for _, l := range t.links {
			t.tell(l, true) // they need not push our own run, too
			switch v := &l.views[o.Slot]; {
			case v.asked <= p.after:
			case v.asked <= o.Skipped:
				v.denied = t.now + claimPatience
			case v.asked <= p.upto && t.now < v.stuck: // it fetches, too, and is about to give up
				v.sent, v.whole, l.grafted, l.rewind = v.asked-1, true, true, true
			}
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
	t.Advance(now)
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
