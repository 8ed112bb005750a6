package plumtree

import (
	"slices"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// missing is what neighbors have of an origin and we do not.
type missing struct {
	waiting  bool    // it is in Tree.behind; the rest only means something then
	since    instant // when upto last moved, or when we first knew that something is missing
	due      instant // when to graft a link, or another one
	from     *link   // that was grafted for it, nil if none was
	patience instant // how long from may bring nothing
}

// offers reports whether l may have a message of o that we wait for.
func (l *link) offers(o *origin) bool {
	v := &l.views[o.Slot]
	return v.has > max(l.after(o), v.floor)
}

// offered reports whether any link does.
func (t *Tree) offered(o *origin) bool {
	return slices.ContainsFunc(t.links, func(l *link) bool { return l.offers(o) })
}

// miss notes that somebody has messages of o beyond ours. What does not come by itself is grafted.
func (t *Tree) miss(o *origin) {
	if !o.waiting {
		o.missing = missing{waiting: true, since: t.now, due: never}
		t.behind = append(t.behind, o)
	}
	if o.from == nil {
		// A random time is added, so that of many peers that miss the same, the first to graft passes it on to the others
		// before they do.
		wait := t.late.delay(t.now)
		t.arm(o, wait+t.jitter(wait/2))
	}
}

// arm has o looked at after a while, if it is not to be looked at before.
func (t *Tree) arm(o *origin, in instant) { o.due = min(o.due, t.now+in) }

// found no longer waits for o, if nobody has anything of it that we lack.
func (t *Tree) found(o *origin) {
	if !o.waiting || t.offered(o) {
		return
	}
	o.missing = missing{due: never}
	t.behind = slices.DeleteFunc(t.behind, func(x *origin) bool { return x == o })
	if len(t.behind) == 0 {
		t.caughtUp()
	}
}

// retry looks at the origins whose time has come.
func (t *Tree) retry() {
	for i := len(t.behind) - 1; i >= 0; i-- { // some are found
		if o := t.behind[i]; o.due <= t.now {
			o.due = never
			t.onDue(o)
		}
	}
}

// onDue grafts a link for o, unless what is missing has begun to come. While messages come late, it may wait behind them in
// the queues of busy links, and to graft another link would bring all of them twice.
func (t *Tree) onDue(o *origin) {
	since, wait := min(max(o.since, t.busy), o.since+graftDelayMax), t.late.delay(t.now)
	if o.from != nil {
		since, wait = min(max(o.since, o.from.progress), o.since+patienceMax), o.patience
	}
	if t.now-since < wait {
		t.arm(o, since+wait-t.now)
		return
	}
	switch l := t.choose(o); {
	case !t.offered(o):
		t.found(o)
	case l == nil || planted.On(planted.NoGraft): // all say that it is gone, and that is not settled yet
		t.arm(o, gapPatience)
	case t.now-o.since > t.cfg.Retain:
		l.views[o.Slot].has = o.Upto // it never had that
		t.arm(o, 0)
	default:
		t.graft(l, o)
	}
}

// choose picks the link to graft for o: the next that offers something after the one that was grafted last.
func (t *Tree) choose(o *origin) *link {
	last := slices.Index(t.links, o.from)
	for i := range t.links {
		l := t.links[(last+1+i)%len(t.links)]
		if l.offers(o) && t.believes(l, o) {
			return l
		}
	}
	return nil
}

// graft has l push all that we lack and it has.
func (t *Tree) graft(l *link, o *origin) {
	t.late.grafts(t.now-o.since, t.now)
	t.tell(l, true) // or it would push what we have got from others
	var marks []wire.Mark
	for _, x := range t.behind {
		if x != o && (x.from != nil && x.from != l || !l.offers(x)) {
			continue
		}
		x.from = l
		x.patience = min(max(graftPatience, 2*t.late.delay(t.now), 2*x.patience), patienceMax)
		t.arm(x, x.patience)
		t.out.Events = append(t.out.Events, Event{Kind: Grafted, Start: t.when(t.now), End: t.when(t.now), Conn: l.conn, Origin: x.ID, From: x.Upto + 1, Seq: l.views[x.Slot].has})
		if x.Upto > 0 || t.now-x.since >= 3*graftPatience { // or l knows where we begin
			t.name(l, &x.Origin)
			l.views[x.Slot].told = x.Upto
			marks = append(marks, wire.Mark{Number: x.Slot, Seq: x.Upto})
		}
	}
	for len(marks) > wire.MaxMarks {
		t.send(l, wire.AppendGraft(nil, marks[:wire.MaxMarks]))
		marks = marks[wire.MaxMarks:]
	}
	t.send(l, wire.AppendGraft(nil, marks)) // with none it says: push what you think we lack
	l.pulls = true
	t.stats.Grafts++
}

// onGraft pushes what the far side lacks. Its marks say what it has where we may have it wrong.
func (t *Tree) onGraft(l *link, marks []wire.Mark) {
	push := len(marks) == 0
	for _, m := range marks {
		o := t.originOf(l, m.Number, maxStrangers)
		if o == nil {
			continue
		}
		if m.Seq >= o.Upto && o.Upto > 0 { // it expects too much of us
			t.name(l, &o.Origin)
			t.send(l, wire.AppendIHave(nil, []wire.Mark{{Number: o.Slot, Seq: o.Upto}}))
		}
		push = push || o.Upto > m.Seq
		l.views[o.Slot].sent = m.Seq
		if _, e := t.log.At(o.Last); e == nil && o.Upto > m.Seq {
			t.sendUpTo(l, wire.AppendGap, &o.Origin, o.Upto, o.Published)
		}
	}
	if push {
		if t.now-l.askedAt < graftAgain {
			l.until = t.now + graftFor
		}
		l.grafted, l.askedAt, l.rewind = true, t.now, true
	}
}

// caughtUp ends the catch-ups.
func (t *Tree) caughtUp() {
	for _, l := range t.links {
		if c := l.catchUp; c.Asked > 0 {
			c.End, c.Context = t.when(t.now), wire.NewContext(t.spans, false)
			c.Context.Sampled = t.cfg.Sample != nil && t.cfg.Sample(wire.Context{}, c.Context.Trace)
			t.out.Events = append(t.out.Events, c)
			l.catchUp = Event{}
		}
	}
}
