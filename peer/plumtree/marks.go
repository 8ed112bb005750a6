package plumtree

import (
	"slices"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// toldWithin has every link told of our marks within a time; toldSoon, once others have had time to tell theirs.
func (t *Tree) toldWithin(d instant) { t.ihaveAt = min(t.ihaveAt, t.now+d) }
func (t *Tree) toldSoon()            { t.toldWithin(t.lull + t.jitter(t.lull/2)) }

// tellMarks tells every link of what its far side lacks, and does not get as a message.
func (t *Tree) tellMarks() {
	if t.now < t.ihaveAt {
		return
	}
	if t.now-t.ihaveAt > lullLate {
		t.lull = min(t.lull+t.lull/4, ihaveDelay)
	} else {
		t.lull = max(t.lull-t.lull/256, lullMin)
	}
	t.ihaveAt = never
	for _, l := range t.links {
		if l.full {
			t.toldSoon()
		} else {
			t.tell(l, false)
		}
	}
}

// tell tells l our marks that its far side does not know and needs: those of what it lacks and does not get as a message;
// or all, so that it does not send what we have got from others.
func (t *Tree) tell(l *link, all bool) {
	if l.sender || planted.On(planted.NoMarks) && l.ready || planted.On(planted.NoCatchUp) && all {
		return
	}
	var marks []wire.Mark
	for _, o := range t.origins {
		v := &l.views[o.Slot]
		if v.sent > 0 && o.Rumor > max(v.sent, v.rumor) {
			v.rumor = o.Rumor
			t.tellClock(l)
			t.send(l, wire.AppendSkip(nil, t.clock(t.now), t.mark(l, &o.Origin, o.Rumor)))
		}
		if v.toldHole > 0 && v.toldHole != o.Changes {
			t.tellFloor(l, &o.Origin, o.Hole(1).High, o.Hole(1).At)
			t.tellBelow(l, o, o.Top().High)
		}
		switch _, last := t.log.At(o.Last); {
		case v.told >= o.Upto, !all && v.sent >= o.Upto:
		case last == nil && v.fresh() && (o.Published < l.since || o.taken == 0 && !o.Own): // or peers would remind each other for ever
		case last == nil:
			t.sendUpTo(l, wire.AppendGap, &o.Origin, o.Upto, o.Published)
		case l.skips(last):
			t.sendUpTo(l, wire.AppendSkip, &o.Origin, o.Upto, o.Published)
			fallthrough
		case all || !l.grafted && !t.eager(l) || !l.rewind && o.Last.Before(l.at):
			v.told = o.Upto
			marks = append(marks, t.mark(l, &o.Origin, o.Upto))
		}
	}
	t.sendMarks(l, wire.AppendIHave, marks)
}

// sendMarks sends as many frames of one kind as the marks need.
func (t *Tree) sendMarks(l *link, write func([]byte, []wire.Mark) []byte, marks []wire.Mark) {
	for list := range slices.Chunk(marks, wire.MaxMarks) {
		t.send(l, write(nil, list))
	}
}

// onIHave learns what the far side has. An empty IHAVE ends what it says when a link begins.
func (t *Tree) onIHave(l *link, marks []wire.Mark) {
	for _, m := range marks {
		o := t.originOf(l, m.Number)
		if t.forged(o, m.Seq, nil) {
			continue
		}
		if m.Seq > o.Upto && o.from != nil && !l.offers(o) { // news does not wait long for a link that brings nothing
			if o.patience = min(o.patience, graftPatience); l == o.from { // it has answered, and pushes no more
				o.patience = t.late.delay(t.now)
			}
			t.arm(o, o.patience)
		}
		l.views[o.Slot].below = m.Seq
		if l.views[o.Slot].learn(m.Seq); m.Seq > l.after(o) {
			t.miss(o)
		}
	}
	if len(marks) == 0 && !l.ready {
		t.begun(l)
	}
}

// expects reports whether the far side has sent the ORIGIN and CLOCK frames that f depends on.
func (l *link) expects(f *wire.Frame) bool {
	unnamed := func(m wire.Mark) bool { return m.Number >= len(l.names) || l.names[m.Number].name == "" }
	switch f.Verb {
	case wire.VerbMsg:
		return l.clocked && !unnamed(wire.Mark{Number: f.Msg.Number})
	case wire.VerbGap, wire.VerbSkip, wire.VerbFloor:
		return l.clocked && !unnamed(f.Marks[0])
	case wire.VerbIHave, wire.VerbGraft, wire.VerbHistory:
		return !slices.ContainsFunc(f.Marks, unnamed)
	}
	return true
}

// begun is called when the far side of a new link has said what it has.
func (t *Tree) begun(l *link) {
	l.ready = true
	l.catchUp = Event{Kind: CaughtUp, Start: t.when(t.now), Conn: l.conn}
	for _, o := range t.origins {
		if planted.On(planted.NoCatchUp) {
			l.views[o.Slot].learn(o.Upto)
		}
		l.catchUp.Asked += max(l.views[o.Slot].has, l.after(o)) - l.after(o)
	}
	if l.sender {
		t.greetSender(l)
	}
	if l == t.way {
		t.follow()
	}
	t.askHistoryIn(0)
}
