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
		// With a random time added, one of the peers that miss a message grafts first, and passes it on to the others.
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

// onDue grafts a link for o, unless what is missing has begun to come. While messages come late, it may wait behind them in
// the queues of busy links, and to graft another link would bring all of them twice.
func (t *Tree) onDue(o *origin) {
	o.due = never
	since, wait := min(max(o.since, t.busy), o.since+graftDelayMax), t.late.delay(t.now)
	if o.from != nil {
		since, wait = min(max(o.since, o.from.progress), o.since+patienceMax), o.patience
	}
	if t.now-since < wait {
		t.arm(o, since+wait-t.now)
		return
	}
	switch l := t.nextLink(o.from, func(l *link) bool { return l.offers(o) && t.believes(l, o) }); {
	case !t.offered(o):
		t.found(o)
	case l == nil || planted.On(planted.NoGraft): // all say that it is gone, and that is not settled yet
		t.arm(o, gapPatience)
	case t.now-o.since > t.cfg.Retain || t.outwaited(o.since) && l.views[o.Slot].floor <= o.Upto:
		l.views[o.Slot].has = o.Upto // it never had that
		t.arm(o, 0)
	default:
		t.graft(l, o)
	}
}

// graft has l push all that we lack and it has.
func (t *Tree) graft(l *link, o *origin) {
	if o.from == nil { // later grafts say nothing about the tree
		t.late.grafts(t.now)
	}
	t.tell(l, true) // or it would push what we have got from others
	var marks []wire.Mark
	for _, x := range t.behind {
		if x != o && (x.from != nil && x.from != l || !l.offers(x)) {
			continue
		}
		x.from, x.asked = l, l.after(x)+1
		x.patience = min(max(graftPatience, 2*t.late.delay(t.now), 2*x.patience), patienceMax)
		x.due = t.now + x.patience
		t.out.Events = append(t.out.Events, Event{Kind: Grafted, Start: t.when(t.now), End: t.when(t.now), Conn: l.conn, Origin: x.ID, From: x.Upto + 1, Seq: l.views[x.Slot].has})
		marks = append(marks, t.mark(l, &x.Origin, x.Upto))
	}
	t.sendMarks(l, wire.AppendGraft, marks)
	l.pulls = true
	t.stats.Grafts++
}

// onGraft pushes what the far side lacks. Its marks say what it has where we may have it wrong.
func (t *Tree) onGraft(l *link, marks []wire.Mark) {
	for _, m := range marks {
		o := t.originOf(l, m.Number)
		l.views[o.Slot].sent = m.Seq
		t.tellIfGone(l, o, m.Seq+1)
	}
	if t.now-l.askedAt < graftAgain {
		l.until = t.now + graftFor
	}
	l.grafted, l.askedAt, l.rewind = true, t.now, true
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
