package plumtree

import (
	"time"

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
	old       bool         // it comes as history
	span      wire.Context // this hop's, in the message's trace; zero if that is not recorded
}

// before is when the previous message of o was published, at the latest. Only the link that brings this one is believed.
func (a *arrival) before(o *origin) instant {
	switch v := &a.link.views[o.Slot]; {
	case a.old:
		return min(a.link.oldBefore, a.published)
	case a.Seq-1 == o.Upto:
		return min(o.Published, a.published)
	case a.Seq-1 == v.floor:
		return min(max(v.floorAt, o.Published), a.published)
	case a.Seq-1 == v.skip:
		return min(v.skipAt, a.published)
	}
	return a.published
}

// onMsg takes a message. Every message takes this path at every peer, so in the usual case it allocates nothing.
func (t *Tree) onMsg(l *link, m *wire.Msg, at instant) {
	o := t.originOf(l, m.Number)
	a := arrival{Msg: m, link: l, at: at, published: min(m.Time+l.offset, at), old: l.old}
	l.old = false
	if m.Context.Sampled && a.published >= t.log.Since { // history makes no spans
		a.span = m.Context.Child(t.spans)
	}
	if o.Own && t.forged(o, m.Seq, m) {
		return
	}
	v := &l.views[o.Slot]
	a.pushed = m.Seq > v.has && !a.old
	if a.pushed && m.Seq <= o.asked && t.eager(l) { // the tree works: we grafted too soon
		t.late.raise(0, t.now)
	}
	v.learn(m.Seq)
	switch before := m.Seq - 1; {
	case a.old:
		t.onOld(o, &a)
	case o.Upto > 0 && before > o.Upto && (before > v.floor || !t.believes(l, o)):
		t.drop(&a, reasonGap) // it comes again, behind what we lack
		t.miss(o)
	case m.Seq > o.Upto:
		t.accept(o, &a)
	default:
		v.told = max(v.told, m.Seq)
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
	// If one copy came over an eager link, the grafted one is not needed. Two grafted links may be, for other publishers.
	if by := t.link(o.by); by != nil && by.pulls && !t.eager(by) && t.eager(a.link) {
		t.prune(by)
	} else if by != nil && a.link.pulls && !t.eager(a.link) && t.eager(by) {
		t.prune(a.link)
	}
}

// accept takes the next message of an origin, or the one before its first: into the log, from which readers and links get it.
func (t *Tree) accept(o *origin, a *arrival) {
	l, m := a.link, a.Msg
	e := journal.Entry{Published: a.published, Before: a.before(o), Hops: uint16(m.Hops)}
	if (!a.pushed || !t.eager(l)) && t.now-a.published < graftDelayMax { // not a catch-up, or slow links would be grafted
		e.Flags = journal.Detour
	}
	begins := o.Upto == 0
	beyond := !begins && m.Seq-1 > o.Upto && !t.givesUp(l, o)
	if begins || beyond || a.old {
		o.holeSince = t.now
	}
	if !begins && !beyond {
		t.lose(o, o.Lacks(m.Seq-1, e.Before), m.Seq-1) // what we pass over does not come any more
	}
	passed := a.old && m.Seq <= o.Early && !t.cfg.History // by readers
	switch {
	case passed && a.published > time.Second: // more than peers can be wrong about a time
		t.drop(a, reasonLate)
	case a.published < t.log.Since, passed, a.old && !begins && !o.Hole(m.Seq).Awaited:
		t.stats.History++
	case t.expired(a.published): // we may have forgotten its origin, and had it before
		e.Flags |= journal.Late
		t.drop(a, reasonExpired)
	default:
		t.stats.Delivered++
		t.stats.Delays.Add(a.at - a.published)
		if a.span.Sampled {
			t.processed(a, Delivered, l.way(a, o), t.relays(o, m.Seq))
		}
	}
	if planted.On(planted.DropMessage) && t.rng.IntN(1000) == 0 {
		e.Flags |= journal.Late
	}
	if planted.On(planted.CorruptResent) && t.now > a.published+time.Second && len(m.Body) > 0 {
		m.Body[0] ^= 1
	}
	relayed := wire.Msg{Time: t.clock(a.published), Hops: m.Hops + 1, Span: a.span.Span, Number: o.Slot, Seq: m.Seq, Context: m.Context, Body: m.Body, Tail: m.Tail}
	switch {
	case a.old:
		t.log.Prepend(&o.Origin, e, &relayed, t.now)
	case beyond:
		t.log.AppendBeyond(&o.Origin, e, &relayed, t.now)
		t.askHistoryIn(0)
	default:
		t.log.Append(&o.Origin, e, &relayed, t.now)
	}
	if begins {
		t.begin(o, a)
	} else if a.old {
		return
	}
	o.by, o.touched, o.since, l.views[o.Slot].told = l.conn, t.now, t.now, max(l.views[o.Slot].told, m.Seq)
	o.taken++
	if l.progress = t.now; t.now-a.published > graftDelayMin && !a.old {
		t.busy = t.now
	}
	if !a.pushed && !a.old && l.catchUp.Got < l.catchUp.Asked {
		l.catchUp.Got++
	}
	t.toldSoon()
	t.found(o)
}

// begin notes that the first message of an origin has come. The name that comes with it is the publisher's.
func (t *Tree) begin(o *origin, a *arrival) {
	o.Name = a.link.names[a.Number].publisher
	for _, l := range t.links {
		l.views[o.Slot].named = false
	}
	if c := &a.link.catchUp; !a.old && a.Seq > 1 {
		c.Asked -= min(c.Asked, a.Seq-1)
		t.history.came = t.now
	}
	if t.askHistoryIn(0); t.offered(o) {
		t.miss(o)
	}
}

// relays is how many links a message of o will go out on.
func (t *Tree) relays(o *origin, seq uint64) (n int) {
	for _, l := range t.links {
		if t.pushes(l) && l.views[o.Slot].sent < seq {
			n++
		}
	}
	return n
}
