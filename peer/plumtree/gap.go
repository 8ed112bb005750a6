package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// sendUpTo sends a GAP, FLOOR or SKIP for all messages up to seq, which was published at the given time.
func (t *Tree) sendUpTo(l *link, write func([]byte, time.Duration, wire.Mark) []byte, o *journal.Origin, seq uint64, published instant) {
	t.tellClock(l)
	v := &l.views[o.Slot]
	v.told = max(v.told, seq)
	t.send(l, write(nil, t.clock(published), t.mark(l, o, seq)))
}

// tellHole tells the far side that we lack the messages before e, if message next is among them. It reports whether it is.
func (t *Tree) tellHole(l *link, o *journal.Origin, e *journal.Entry, next uint64) bool {
	if _, before := t.log.At(e.Prev); before != nil && before.Seq >= next {
		return false
	}
	t.tellFloor(l, o, e.Seq-1, e.Before)
	return true
}

// tellIfGone says GAP if the far side asks for a message that we had, and we keep none of that origin any more.
func (t *Tree) tellIfGone(l *link, o *origin, seq uint64) {
	if _, last := t.log.At(o.Last); last == nil && seq <= o.Upto {
		t.sendUpTo(l, wire.AppendGap, &o.Origin, o.Upto, o.Published)
	}
}

// tellFloor tells the far side that we lack the messages up to seq: by FLOOR if history may still bring them, otherwise by
// GAP. When our holes change, the far side is told again.
func (t *Tree) tellFloor(l *link, o *journal.Origin, seq uint64, published instant) {
	write := wire.AppendGap
	if o.Hole(seq).Awaited {
		write = wire.AppendFloor
	}
	l.views[o.Slot].toldHole = o.Changes
	t.sendUpTo(l, write, o, seq, published)
}

// onUpTo takes a GAP, FLOOR or SKIP. Its mark is a rumor: tell passes it on, so that a false one reaches the publisher.
func (t *Tree) onUpTo(l *link, verb wire.Verb, m wire.Mark, at instant) {
	o := t.originOf(l, m.Number)
	if t.forged(o, m.Seq, nil) || o.Own {
		return
	}
	v := &l.views[o.Slot]
	if v.rumor = max(v.rumor, m.Seq); m.Seq > o.Upto {
		if m.Seq > o.Rumor {
			o.rumorSince = t.now
		}
		o.Hear(m.Seq, at, verb != wire.VerbSkip)
		t.toldSoon()
	}
	if verb == wire.VerbSkip {
		v.skip, v.skipAt = m.Seq, at
	} else {
		t.onFloor(l, o, m.Seq, at, verb == wire.VerbGap)
	}
	t.askHistoryIn(0)
}

// lose counts n messages up to seq as lost.
func (t *Tree) lose(o *origin, n, seq uint64) {
	if n > 0 {
		o.Lost, t.stats.Lost = max(o.Lost, seq), min(t.stats.Lost+n, wire.MaxSeq)
		t.out.Events = append(t.out.Events, Event{Kind: Lost, Start: t.when(t.now), End: t.when(t.now), Origin: o.ID, From: seq - n + 1, Seq: seq})
	}
}

// onFloor learns that l keeps nothing that we lack up to seq, which was published at the given time.
func (t *Tree) onFloor(l *link, o *origin, seq uint64, at instant, gone bool) {
	v := &l.views[o.Slot]
	news := !v.gone || v.floor <= o.Upto && v.floor != seq // a gap that only grows is not waited for anew
	if news {
		v.goneSince = t.now
	}
	if v.floor <= o.Upto {
		v.lackSince = t.now
	}
	v.learn(seq)
	v.floor, v.floorAt, v.gone = seq, at, gone
	if v.has <= l.after(o) {
		return
	}
	l.progress = t.now
	t.miss(o)
	if o.from == l && (seq <= o.Upto || news && !(l.offers(o) && t.believes(l, o))) {
		o.patience = 0 // it has answered: the next one is grafted at once
		t.arm(o, 0)
	}
}

// believes reports whether we may go on after what l lacks of o. The answer is not stored, so one neighbor's lie decides
// nothing about another link.
func (t *Tree) believes(l *link, o *origin) bool {
	return t.givesUp(l, o) || t.goesAhead(l, o)
}

// goesAhead reports whether we take the messages after those that l lacks and still awaits. Then we await them too, as a hole.
// Otherwise the later ones would die with their holders, and peers behind us would never get them.
func (t *Tree) goesAhead(l *link, o *origin) bool {
	v := &l.views[o.Slot]
	if v.gone || !o.MaySplit() || planted.On(planted.DropBeyondHole) {
		return false
	}
	waited := t.now - max(v.lackSince, o.touched)
	if t.anyView(o, func(x *view) bool { return x.floor <= o.Upto && x.has > o.Upto }) {
		return waited >= claimPatience
	}
	return waited >= gapPatience
}

// outwaited reports whether a wait for missing messages has lasted too long. It began at the given time.
func (t *Tree) outwaited(since instant) bool {
	return t.now-since > maxWait && !planted.On(planted.WaitWithoutLimit)
}

// givesUp reports whether the messages that l lacks of o, and we too, no longer come.
func (t *Tree) givesUp(l *link, o *origin) bool {
	v := &l.views[o.Slot]
	if v.floor > o.Upto && t.outwaited(max(v.lackSince, o.touched)) {
		return true
	}
	expired := t.expired(max(v.floorAt, o.Published)) // what follows a message is no older
	return o.Upto == 0 || v.floor <= o.Upto || expired || t.isGone(o, v, o.Upto, v.floor, o.touched)
}

// isGone reports whether we believe a neighbor that the messages of o after one number and up to another are gone. The last
// message of their kind, live or history, came at the given time.
func (t *Tree) isGone(o *origin, v *view, after, upto uint64, came instant) bool {
	waited := t.now - max(v.goneSince, came)
	switch {
	case !v.gone || v.floor < upto:
		return false
	case t.anyView(o, func(x *view) bool {
		return min(x.has, upto) > max(x.floor, after) || after == o.Upto && !x.gone && x.floor > after
	}):
		return waited >= claimPatience
	}
	return waited >= gapPatience || t.anyView(o, func(x *view) bool { return x != v && x.gone && x.floor > after })
}

// anyView reports whether f is true of what some neighbor has of o.
func (t *Tree) anyView(o *origin, f func(*view) bool) bool {
	return slices.ContainsFunc(t.links, func(l *link) bool { return f(&l.views[o.Slot]) })
}
