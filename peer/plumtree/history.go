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
	due   instant // when to ask the next link, or to look at what is awaited
}

func (t *Tree) askHistoryIn(d instant) {
	if t.history.from == nil {
		t.history.due = min(t.history.due, t.now+d)
	}
}

// owedHistory is how many messages before our first one may have been published since we started, and may still come.
func (o *origin) owedHistory() uint64 {
	if o.FloorAt < 0 || o.givenUp || o.Lost == o.Floor {
		return 0
	}
	return o.Floor - min(o.Floor, o.Early)
}

// await decides whether readers wait for the history of o. We give it up for good when it has expired or has no room in the
// log. If neighbors only say that it is gone, readers go on, and we still take it from one that has it.
func (t *Tree) await(o *origin) {
	open := t.log.Extends(&o.Origin) && !t.expired(o.FloorAt)
	awaited := open && !t.anyView(o, func(v *view) bool { return t.isGone(o, v, o.Floor-1, o.Floor, o.loweredAt) })
	if !awaited {
		if n := o.owedHistory(); n > 0 {
			t.lost(o, n, o.Floor)
		}
		o.givenUp = true
	}
	if awaited != o.Awaited {
		o.Awaited = awaited
		t.toldSoon()
	}
	if !open {
		o.Floor = 0
	}
}

// wanted is the message of o with which l should begin to send history, or 0 if l has none for us.
func (t *Tree) wanted(l *link, o *origin) uint64 {
	v, seq := &l.views[o.Slot], o.Floor
	if o.Upto == 0 && v.has <= v.skip && !t.expired(v.skipAt) {
		seq = v.has
	}
	if seq <= v.floor {
		return 0
	}
	return seq
}

// askHistory asks the next link that may have history for us. If one is being asked, it has not answered in time.
func (t *Tree) askHistory() {
	h := &t.history
	h.from, h.due = nil, never
	for _, o := range t.origins {
		if o.Floor > 0 {
			t.await(o)
			t.askHistoryIn(gapPatience / 4)
		}
	}
	t.log.Settle()
	if t.leaving || planted.On(planted.NoHistory) {
		return
	}
	// First messages that are on their way come first. Their history then comes in one pass with the rest, and so in order.
	if slices.ContainsFunc(t.behind, func(o *origin) bool { return o.Upto == 0 && t.now-o.since < graftPatience }) {
		t.askHistoryIn(slicePause)
		return
	}
	last := slices.Index(t.links, h.last)
	for i := range t.links {
		if l := t.links[(last+1+i)%len(t.links)]; l.ready && t.askLink(l) {
			return
		}
	}
}

// askLink asks l for the history that it may have, and reports whether it did.
func (t *Tree) askLink(l *link) bool {
	var marks []wire.Mark
	for _, o := range t.origins {
		if seq := t.wanted(l, o); seq > 0 {
			if t.now < l.restsUntil {
				t.askHistoryIn(l.restsUntil - t.now)
				return false
			}
			t.name(l, &o.Origin)
			marks = append(marks, wire.Mark{Number: o.Slot, Seq: seq})
		}
	}
	if len(marks) == 0 {
		return false
	}
	t.tell(l, true) // or it would send what we have got from others
	for list := range slices.Chunk(marks, wire.MaxMarks) {
		t.send(l, wire.AppendHistory(nil, list))
	}
	t.send(l, wire.AppendHistory(nil, nil))
	t.history = history{from: l, last: l, until: t.now + historyTurn, due: t.now + historyPatience}
	l.restsUntil = t.now + graftPatience // unless it brings something
	return true
}

// onOld takes a message of history, if it is the one before our first.
func (t *Tree) onOld(o *origin, a *arrival) {
	h := &t.history
	switch {
	case !t.expired(a.published) && (o.Upto == 0 || a.Seq == o.Floor && t.log.Extends(&o.Origin)):
		t.accept(o, a)
		o.loweredAt, a.link.restsUntil = t.now, 0
		t.toldWithin(ihaveDelay)
	case a.Seq > o.Floor && a.Seq <= o.Upto:
		t.stats.Duplicates++
		fallthrough
	default:
		t.stats.Limits["history"]++
		if a.link == h.from {
			h.until = t.now // it has to be told anew what we want
		}
	}
	if a.link == h.from {
		h.due = min(t.now, h.until) + historyPatience
	}
	t.askHistoryIn(slicePause)
}

// onMore asks for the next slice of history, if there is one and the link's turn goes on.
func (t *Tree) onMore(l *link, more bool) {
	switch h := &t.history; {
	case l != h.from:
	case more && t.now < h.until && !t.leaving:
		h.due = t.now + historyPatience
		t.send(l, wire.AppendHistory(nil, nil))
	default:
		t.endHistory()
	}
}

func (t *Tree) endHistory() { t.history.from, t.history.due = nil, t.now }

// onHistory notes what history the far side wants. Without marks, it asks for the next slice.
func (t *Tree) onHistory(l *link, marks []wire.Mark) {
	if l.wantsSlice = len(marks) == 0; !l.wantsSlice {
		l.stopHistory()
	}
	for _, m := range marks {
		o := t.byName[l.names[m.Number].name]
		if o == nil || m.Seq > o.Upto {
			continue
		}
		if _, e := t.log.At(o.Last); e != nil {
			l.views[o.Slot].wants = m.Seq
		} else {
			t.sendUpTo(l, wire.AppendGap, &o.Origin, o.Upto, o.Published)
		}
	}
}

// stopHistory ends a pass through the log, if one has begun.
func (l *link) stopHistory() {
	if l.back != (journal.Place{}) {
		l.back = journal.Place{}
		for i := range l.views {
			l.views[i].wants = 0
		}
	}
}

// sendHistory sends l a slice of the history that its far side wants, the newest message first. It also wants the old
// messages of origins that it has not heard of.
func (t *Tree) sendHistory(l *link) {
	l.wantsSlice, l.sliceAt = false, t.now+historyPause
	more := true
	if l.back == (journal.Place{}) {
		l.back = t.log.End()
		more = slices.ContainsFunc(l.views, func(v view) bool { return v.wants > 0 })
	}
	var slice []byte
	for left := sliceBytes; more && left > len(slice); left -= 4 {
		c, e := t.log.Previous(&l.back)
		if more = e != nil; !more {
			break
		}
		o, v := t.log.Of(e), &l.views[e.Slot]
		if o != nil && v.wants == 0 && e.Seq == o.Upto && l.skips(o.Slot, e.Published) {
			v.wants = e.Seq
		}
		if o == nil || v.wants == 0 || e.Seq < v.wants {
			continue
		}
		if e.Seq == v.wants {
			t.tellClock(l)
			t.name(l, o)
			slice = append(wire.AppendOld(slice, t.clock(e.Before)), c.Frame(e)...)
			t.stats.Relayed++
			l.rewind = l.rewind || v.fresh() // later messages were passed over
			v.wants, v.sent = e.Seq-1, max(v.sent, e.Seq)
		}
		if v.wants > 0 && t.tellHole(l, o, e, v.wants) {
			v.wants = 0
		}
	}
	if !more {
		l.stopHistory()
	}
	t.send(l, wire.AppendMore(slice, more))
}

// Log is what readers on this machine read.
func (t *Tree) Log() *journal.Log { return &t.log }
