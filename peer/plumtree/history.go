package plumtree

import (
	"slices"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// history is how far we are with taking the messages that come before our first ones. One neighbor at a time goes backward
// through its log for us, and we ask for each slice. So live messages never wait behind more than one.
type history struct {
	from  *link   // that is being asked; nil if none is
	until instant // when its turn ends
	last  *link   // that was asked last
	came  instant // when a message last came that lowered or set a floor
	due   instant // when to ask the next link, or to look at what is awaited
}

func (t *Tree) askHistoryIn(d instant) {
	if t.history.from == nil {
		t.history.due = min(t.history.due, t.now+d)
	}
}

// await lets readers go on without the messages of a hole when neighbors say that they are gone, or they have expired. That
// may be a lie, so we go on asking for the highest hole, as long as the log can take it.
func (t *Tree) await(o *origin, h *journal.Hole) {
	gone := t.anyView(o, func(v *view) bool { return t.isGone(o, v, h.Low, h.High, t.history.came) })
	if gone || t.outwaited(o.holeSince) || t.log.Wants(&o.Origin, h.High) == 0 || t.expired(h.At) && t.now-t.history.came >= claimPatience {
		t.lose(o, o.GiveUp(h), h.High)
		t.toldSoon()
	}
}

// splits reports whether history may bring message seq from anywhere in its hole. While the publisher speaks it can fill the
// hole from the top, and history then lies in order.
func (t *Tree) splits(o *origin, seq uint64) bool {
	return o.Hole(seq).Awaited && t.now-o.touched >= graftPatience
}

// pending is how many messages of history may still come of o, at most.
func (t *Tree) pending(o *origin) uint64 {
	n := o.Pending()
	for _, l := range t.links {
		if v := &l.views[o.Slot]; o.Upto == 0 && v.skip > v.floor && !t.expired(v.skipAt) {
			n = max(n, v.skip-v.floor)
		}
	}
	return n
}

// askHistory asks the next link that may have history for us. If one is being asked, it has not answered in time.
func (t *Tree) askHistory() {
	h, done := &t.history, true
	h.from, h.due = nil, never
	if t.cfg.SendOnly {
		return
	}
	for _, o := range t.origins {
		for h := range o.Awaited {
			t.await(o, h)
		}
		if done = done && t.pending(o) == 0 && (o.Upto > 0 || !o.waiting); !done || t.log.Wants(&o.Origin, o.Upto) > 0 {
			t.askHistoryIn(graftPatience)
		}
	}
	t.log.Settle()
	for _, l := range t.links {
		if l.ready && l.toldDone != done {
			l.toldDone = done
			t.send(l, wire.AppendDone(nil, done))
		}
	}
	t.nextLink(h.last, t.askLink)
}

// askLink asks l for the history that it may have, and reports whether it did.
func (t *Tree) askLink(l *link) bool {
	if t.now < l.restsUntil {
		t.askHistoryIn(l.restsUntil - t.now)
		return false
	}
	var marks []wire.Mark
	for _, o := range t.origins {
		v := &l.views[o.Slot]
		if l.sender && v.has == 0 {
			continue
		}
		switch top, below := t.log.Wants(&o.Origin, o.Upto), t.log.Wants(&o.Origin, v.below); {
		case t.splits(o, below):
			marks, v.below = append(marks, t.mark(l, &o.Origin, below)), 0
		case top > v.floor:
			marks = append(marks, t.mark(l, &o.Origin, top))
		case o.Upto == 0 && v.floor < v.has && v.has <= v.skip && !t.expired(v.skipAt): // none of it is pushed
			marks = append(marks, t.mark(l, &o.Origin, v.has))
		}
	}
	if len(marks) == 0 || planted.On(planted.NoHistory) {
		return false
	}
	t.sendMarks(l, wire.AppendHistory, marks)
	t.send(l, wire.AppendHistory(nil, nil))
	h := &t.history
	h.from, h.last, h.until, h.due = l, l, t.now+historyTurn, t.now+historyPatience
	l.restsUntil = t.now + graftPatience // unless it brings something
	return true
}

// onOld takes a message of history, if it is the last of a hole, or may split one.
func (t *Tree) onOld(o *origin, a *arrival) {
	h := &t.history
	a.link.views[o.Slot].below = a.Seq
	lacks := t.log.Wants(&o.Origin, a.Seq) == a.Seq && (a.Seq == o.Hole(a.Seq).High || t.splits(o, a.Seq))
	if !t.expired(a.published) && (o.Upto == 0 || lacks) {
		t.accept(o, a)
		h.came, a.link.restsUntil = t.now, 0
		t.toldWithin(ihaveDelay)
	} else if t.stats.Limits["history"]++; a.link == h.from { // the log is full, or the message has expired, or we have it
		h.until = min(h.until, t.now) // it has to be told anew what we want
	}
	if t.askHistoryIn(slicePause); a.link == h.from {
		h.due = min(t.now, h.until) + historyPatience
	}
}

// onMore asks for the next slice of history, if there is one and the link's turn goes on.
func (t *Tree) onMore(l *link, more bool) {
	switch h := &t.history; {
	case l != h.from:
	case more && t.now < h.until:
		h.due = t.now + historyPatience
		t.send(l, wire.AppendHistory(nil, nil))
	default:
		h.from, h.due = nil, t.now
	}
}

// onHistory notes what history the far side wants. Without marks, it asks for the next slice.
func (t *Tree) onHistory(l *link, marks []wire.Mark) {
	if l.wantsSlice = len(marks) == 0; !l.wantsSlice && l.back != (journal.Place{}) { // it begins anew
		l.back = journal.Place{}
		for i := range l.views {
			l.views[i].wants = 0
		}
	}
	for _, m := range marks {
		o := t.originOf(l, m.Number)
		t.tellBelow(l, o, m.Seq)
		if m.Seq <= o.Upto && (m.Seq > o.Top().Low || o.Had(m.Seq) == m.Seq) { // told of a lower hole, it would graft in vain
			l.views[o.Slot].wants = m.Seq
			t.tellIfGone(l, o, m.Seq)
		}
	}
}

// tellBelow announces the next lower message of o that we have, if we lack message seq.
func (t *Tree) tellBelow(l *link, o *origin, seq uint64) {
	if had := o.Had(seq); 0 < had && had < seq {
		t.send(l, wire.AppendIHave(nil, []wire.Mark{t.mark(l, &o.Origin, had)}))
	}
}

// sendHistory sends l a slice of the history that its far side wants, the newest message first.
func (t *Tree) sendHistory(l *link) {
	l.wantsSlice, l.sliceAt = false, t.now+historyPause
	if l.back == (journal.Place{}) {
		l.back = t.log.End()
	}
	var slice []byte
	more := slices.ContainsFunc(l.views, func(v view) bool { return v.wants > 0 })
	for left := sliceBytes; more && left > len(slice); left -= 4 {
		c, e := t.log.Previous(&l.back)
		if more = e != nil; !more {
			break
		}
		o, v := t.log.Of(e), &l.views[e.Slot]
		if o == nil || v.wants == 0 || e.Seq < v.wants {
			continue
		}
		if t.expired(e.Published) {
			t.sendUpTo(l, wire.AppendGap, o, e.Seq, e.Published)
			v.wants = 0
		} else if e.Seq == v.wants {
			t.tellClock(l)
			t.mark(l, o, e.Seq)
			slice = append(wire.AppendOld(slice, t.clock(e.Before)), c.Frame(e)...)
			t.stats.Relayed++
			v.wants, v.sent = e.Seq-1, max(v.sent, e.Seq)
		}
		if v.wants > 0 && t.tellHole(l, o, e, v.wants) {
			v.wants = 0
		}
	}
	t.send(l, wire.AppendMore(slice, more))
}
