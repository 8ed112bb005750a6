package plumtree

import (
	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// arrival is a message on its way in.
type arrival struct {
	*wire.Msg
	link      *link
	at        instant // when it arrived
	published instant
	pushed    bool         // the far side had not announced it before
	span      wire.Context // this hop's, in the message's trace; zero if that is not recorded
}

// before is when the previous message of o was published, at the latest. Only the link that brings this one is believed.
func (a *arrival) before(o *origin) instant {
	switch v := &a.link.views[o.Slot]; a.Seq - 1 {
	case 0:
	case o.Upto:
		return min(o.Published, a.published)
	case v.gone:
		return min(max(v.goneAt, o.Published), a.published)
	case v.skip:
		return min(v.skipAt, a.published)
	}
	return a.published
}

// onMsg takes a message. Every message takes this path at every peer, so in the usual case it allocates nothing.
func (t *Tree) onMsg(l *link, m *wire.Msg, at instant) {
	o := t.originOf(l, m.Number, maxOrigins) // there is always room for one that speaks
	a := arrival{Msg: m, link: l, at: at, published: min(m.Time+l.offset, at)}
	if m.Context.Sampled && a.published >= t.log.Since { // history makes no spans
		a.span = m.Context.Child(t.spans)
	}
	if o.Own && t.forged(o, m.Seq, m) {
		return
	}
	v := &l.views[o.Slot]
	a.pushed = m.Seq > v.has
	v.learn(m.Seq)
	if before := m.Seq - 1; before > l.after(o) && (before > v.gone || !t.believes(l, o)) {
		t.drop(&a, reasonGap) // it comes again, behind what we lack
		t.miss(o)
		return
	}
	v.told = max(v.told, m.Seq)
	switch p := o.past; {
	case m.Seq > o.Upto:
		t.accept(o, &a)
	case p != nil && m.Seq > p.upto && m.Seq <= max(p.upto+1, min(v.gone+1, o.Skipped)):
		t.onFetched(o, &a)
	default:
		t.onDuplicate(o, &a)
	}
}

// onDuplicate counts a second copy.
func (t *Tree) onDuplicate(o *origin, a *arrival) {
	t.stats.Duplicates++
	if a.Seq < o.Upto && a.published > o.Published { // newer than a later one: our mark may be false
		o.Rumor = max(o.Rumor, o.Upto)
		t.toldSoon()
	}
	t.processed(a, Duplicate, "", 0)
	// If one copy came over the tree, and the other over a link that we grafted, the tree works, and we should have
	// waited until its copy came. Two links that were grafted may both be needed, for other publishers.
	if l := o.by; l != nil && t.eager(l) != t.eager(a.link) {
		came := t.now
		if t.eager(l) {
			l, came = a.link, o.touched
		}
		t.late.tooSoon(came-o.awaited, t.now)
		if l.pulls {
			t.prune(l)
		}
	}
}

// accept takes the next message of an origin: into the log, from which local readers and links get it.
func (t *Tree) accept(o *origin, a *arrival) {
	l, m := a.link, a.Msg
	before, begins := a.before(o), o.Upto == 0
	if begins {
		o.Skipped, o.SkippedAt, o.Name = min(l.after(o), m.Seq-1), before, l.names[m.Number].publisher
		l.catchUp.Asked -= min(l.catchUp.Asked, o.Skipped)
		t.retell(o, l)
	}
	t.lose(o, m.Seq-1, before) // what we pass over does not come any more
	o.introduced()
	t.seat(o, l.seats)
	o.Upto, o.by, o.touched = m.Seq, l, t.now
	o.taken++
	if l.progress = t.now; t.now-a.published > graftDelayMin {
		t.busy = t.now
	}
	e := journal.Entry{Seq: m.Seq, Published: a.published, Before: before, Prev: o.Last}
	switch {
	case a.published < t.log.Since:
	case t.expired(a.published): // we may have forgotten its origin, and had it before
		e.Flags = journal.Late
		t.drop(a, reasonExpired)
	default:
		t.stats.Delivered++
		t.stats.Delays.Add(a.at - a.published)
		if a.span.Sampled {
			t.processed(a, Delivered, l.way(a), t.relays(o))
		}
	}
	if planted.On(planted.DropMessage) && t.rng.IntN(1000) == 0 {
		e.Flags = journal.Late
	}
	o.Last = t.keep(o, e, m, a.span.Span)
	o.Published = a.published
	t.toldSoon()
	if !a.pushed {
		l.catchUp.Got++
	}
	if o.awaited = t.now; o.waiting {
		o.awaited, o.since = o.since, t.now
	}
	t.found(o)
	if begins && t.offered(o) {
		t.miss(o) // we have begun before something that we had passed over
	}
	if begins && o.past != nil {
		t.fetched(o)
	}
}

// keep writes a message into the log as we relay it.
func (t *Tree) keep(o *origin, e journal.Entry, m *wire.Msg, span wire.SpanID) journal.Place {
	e.Hops = uint16(m.Hops)
	relayed := wire.Msg{Time: t.clock(e.Published), Hops: m.Hops + 1, Span: span, Number: o.Slot, Seq: m.Seq, Context: m.Context, Body: m.Body, Tail: m.Tail}
	return t.log.Add(e, &relayed, t.now)
}

// relays is how many links a message of o will go out on.
func (t *Tree) relays(o *origin) (n int) {
	for _, l := range t.links {
		if t.pushes(l) && l.views[o.Slot].sent < o.Upto {
			n++
		}
	}
	return n
}
