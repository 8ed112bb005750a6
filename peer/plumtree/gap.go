package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// sendUpTo sends a GAP or SKIP for all messages up to seq, which was published at the given time.
func (t *Tree) sendUpTo(l *link, write func([]byte, time.Duration, wire.Mark) []byte, o *journal.Origin, seq uint64, published instant) {
	t.tellClock(l)
	t.name(l, o)
	v := &l.views[o.Slot]
	v.told = max(v.told, seq)
	t.send(l, write(nil, t.clock(published), wire.Mark{Number: o.Slot, Seq: seq}))
}

// onUpTo takes a GAP or SKIP. Its mark is a rumor: tell passes it on, so that a false one reaches the publisher.
func (t *Tree) onUpTo(l *link, verb wire.Verb, m wire.Mark, at instant) {
	take, share := t.onSkip, maxStrangers
	if verb == wire.VerbGap {
		take, share = t.onGap, maxStrangers/2 // what is gone leaves room for what can be had
	}
	o := t.originOf(l, m.Number, share)
	if o == nil || t.forged(o, m.Seq, nil) || o.Own {
		return
	}
	if l.views[o.Slot].rumor = max(l.views[o.Slot].rumor, m.Seq); m.Seq > o.Upto {
		o.Hear(m.Seq, at, verb == wire.VerbGap)
		t.toldSoon()
	}
	take(l, o, m.Seq, at)
}

// lose counts what we lack up to seq as lost, if we are owed it.
func (t *Tree) lose(o *origin, seq uint64, published instant) {
	if n := o.Lacks(seq, published); n > 0 {
		o.Lost, t.stats.Lost = seq, min(t.stats.Lost+n, wire.MaxSeq)
		t.out.Events = append(t.out.Events, Event{Kind: Lost, Start: t.when(t.now), End: t.when(t.now), Origin: o.ID, From: seq - n + 1, Seq: seq})
	}
}

// onGap learns that l keeps nothing that we lack up to seq, which was published at the given time.
func (t *Tree) onGap(l *link, o *origin, seq uint64, at instant) {
	v := &l.views[o.Slot]
	news := v.gone <= o.Upto // a gap that only grows is not waited for anew
	if news {
		v.goneSince = t.now
	}
	v.learn(seq)
	v.gone, v.goneAt = seq, at
	if seq <= o.Upto {
		return
	}
	l.progress = t.now
	t.miss(o)
	if news && o.from == l && !(l.offers(o) && t.believes(l, o)) {
		o.patience = 0 // it has answered: the next one is grafted at once
		t.arm(o, 0)
	}
}

// believes reports whether we may go on after what l says is gone of o. The answer is not stored, so one neighbor's lie
// decides nothing about another link.
func (t *Tree) believes(l *link, o *origin) bool {
	v := &l.views[o.Slot]
	published := max(v.goneAt, o.Published) // what follows a message is no older
	waited := t.now - max(v.goneSince, o.touched)
	switch {
	case v.gone <= o.Upto, published < t.since, t.expired(published): // nothing is gone that we are owed and a peer may keep
		return true
	case t.kept(o, o.Upto, v.gone):
		return waited >= claimPatience
	}
	return waited >= gapPatience || t.anyView(o, func(x *view) bool { return x != v && x.gone > o.Upto })
}

// kept reports whether a neighbor seems to keep a message of o after one number and up to another.
func (t *Tree) kept(o *origin, after, upto uint64) bool {
	return t.anyView(o, func(v *view) bool { return min(v.claims, upto) > max(v.gone, after) && t.now >= v.stuck })
}

// anyView reports whether f is true of what some neighbor has of o.
func (t *Tree) anyView(o *origin, f func(*view) bool) bool {
	return slices.ContainsFunc(t.links, func(l *link) bool { return f(&l.views[o.Slot]) })
}
