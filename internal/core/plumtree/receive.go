package plumtree

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// This file dispatches each received frame to the state machines that it concerns, and adds received messages to the log.
//
//   - Our first message of an origin may have any sequence number. After that we accept the message that follows our
//     high-water mark, and older messages that backfill wants.
//   - A lower number is a duplicate. A higher number is dropped, and is resent later. We accept it only if repair has
//     decided to skip the missing messages, or if our network connection is saturated (congestion.go).

// Receive handles a frame that arrived on conn at time at. It keeps no reference to the frame's memory. A non-empty result
// names a protocol violation, and the caller must close the link. Frames from a link that is down are ignored, because they
// were in flight when it went down.
func (t *Tree) Receive(now time.Time, conn wire.Conn, f *wire.Frame, at time.Time) wire.Reason {
	t.Advance(now)
	l := t.link(conn)
	if l == nil {
		return ""
	}
	if !l.in.expects(f) {
		return wire.ReasonFrame
	}
	if t.cfg.SendOnly && !t.concernsSender(l, f) {
		return ""
	}
	switch f.Verb {
	case wire.VerbOrigin:
		t.onOrigin(l, f.Control.(*wire.Named))
	case wire.VerbClock:
		l.onClock(f.Time, min(t.at(at), t.now))
	case wire.VerbMsg:
		if at != t.arrived {
			t.arrived = at
			t.arrivedAt = t.at(at)
		}
		t.onMsg(l, &f.Msg, min(t.arrivedAt, t.now))
	case wire.VerbIHave:
		t.onIHave(l, f.Marks)
	case wire.VerbGraft:
		for _, m := range f.Marks {
			t.push.onGraftMark(l, t.originOf(l, m.Number), m.Seq)
		}
		t.push.onGraft(l)
	case wire.VerbFollow:
		t.push.onFollow(l)
		t.repair.announce.tellAll(l)
	case wire.VerbPrune:
		t.push.onPrune(l)
		t.repair.announce.afterTreeChange()
	case wire.VerbGap, wire.VerbSkip, wire.VerbFloor:
		t.onUpTo(l, f.Verb, f.Marks[0], min(l.in.takeTime(f.Time), t.now))
	case wire.VerbHistory:
		t.backfill.onHistory(l, len(f.Marks) > 0)
		for _, m := range f.Marks {
			t.backfill.onHistoryMark(l, t.originOf(l, m.Number), m.Seq)
		}
	case wire.VerbOld:
		l.in.old = true
		l.in.oldBefore = l.in.takeTime(f.Time)
	case wire.VerbMore:
		t.backfill.onMore(l, f.Flag)
	case wire.VerbDone:
		t.handoff.onDone(l, f.Flag)
	case wire.VerbHold:
		t.flow.onHold(l, f.Hops)
	default:
		return wire.ReasonFrame
	}
	return ""
}

// Partial records that bytes have arrived on conn. partial is true if they ended in the middle of a frame.
func (t *Tree) Partial(now time.Time, conn wire.Conn, partial bool) {
	t.Advance(now)
	if l := t.link(conn); l != nil {
		t.repair.onPartial(l, partial)
		t.word.onBytes(l)
	}
}

func (t *Tree) onOrigin(l *link, n *wire.Named) {
	l.in.name(n)
	if o := t.byName[n.Origin]; o != nil {
		l.view(o).repair.rumor = 0 // the neighbor may have forgotten the origin, so send it o.Rumor again
	}
}

// onIHave handles an IHAVE frame, which lists high-water marks of the neighbor. The first empty IHAVE on a link ends the
// neighbor's initial list of marks.
func (t *Tree) onIHave(l *link, marks []wire.Mark) {
	behind := false
	age := l.in.aged
	l.in.aged = 0
	for _, m := range marks {
		if age > 0 {
			l.in.dateOffer(m, t.now-age)
		}
		o := t.offeredOrigin(l, m.Number)
		if !l.ready {
			t.fork.onMark(l, o, m.Seq)
		}
		if t.forged(o, m.Seq, nil) {
			continue
		}
		t.backfill.onIHave(l, o, m.Seq)
		t.repair.onIHave(l, o, m.Seq)
		behind = behind || m.Seq < o.Upto
	}
	if behind {
		t.repair.announce.onBehind(l)
	}
	switch {
	case len(marks) > 0:
	case l.ready:
		l.transit.onMarksAnswered()
	default:
		t.onReady(l)
	}
}

// onReady is called when the neighbor on a new link has sent all its initial high-water marks.
func (t *Tree) onReady(l *link) {
	l.ready = true
	t.noteNeighbors()
	t.fork.onReady(l)
	if planted.On(planted.NoCatchUp) {
		for _, o := range t.origins {
			l.view(o).learn(o.Upto)
		}
	}
	for i := range l.views {
		l.views[i].opening = l.views[i].has
	}
	t.beginCatchUp(l)
	t.answerMarks(l)
	if l.sender {
		t.greetSender(l)
		return
	}
	if l == t.push.parent {
		t.repair.follow(l)
	}
	t.backfill.onReady(l)
}

// onUpTo handles a GAP, FLOOR or SKIP frame. The frame does not say whether it answers a GRAFT or a HISTORY request, so both
// repair and backfill see it.
func (t *Tree) onUpTo(l *link, verb wire.Verb, m wire.Mark, published instant) {
	l.in.dateOffer(m, published)
	o := t.offeredOrigin(l, m.Number)
	if !l.ready {
		t.fork.onMark(l, o, m.Seq)
	}
	if t.forged(o, m.Seq, nil) || o.Own && !o.Top().Damage {
		return
	}
	theirs := published
	published = t.date(l, o, m.Seq, theirs)
	if o.Had(m.Seq) != m.Seq { // we lack the message and may never get it, so record its timestamp now
		t.log.Dated(&o.Origin, m.Seq, published, published-theirs)
	}
	t.repair.onRumor(l, o, m.Seq, published, verb != wire.VerbSkip)
	if m.Seq > o.Upto {
		t.sweepBy(t.now + unclaimedPatience)
	}
	if verb == wire.VerbSkip && t.crossesAway(l, o, published) {
		return
	}
	if verb == wire.VerbSkip {
		v := l.view(o)
		v.skip = m.Seq
		v.skipAt = published
	} else {
		said := shortfall{upto: m.Seq, published: published, goneSince: t.now}
		said.limited = verb == wire.VerbGap && t.goneOnlyAt(l, o, published)
		said.gone = verb == wire.VerbGap && !said.limited
		t.backfill.onLack(l, o, said)
		t.repair.onLack(l, o, said)
	}
	t.backfill.askIn(0)
}

// arrival is a received message while it is being processed.
type arrival struct {
	*wire.Msg
	link        *link
	at          instant // when it arrived
	published   instant
	moved       time.Duration // how far we moved published forward from the neighbor's timestamp
	unannounced bool          // the neighbor pushed the message without announcing it first
	old         bool          // the message arrived by backfill
	span        wire.Context  // the span of this hop in the message's trace; zero if the trace is not recorded
}

// before returns an upper bound on the publish time of the message that precedes a in origin o. It uses reports only from
// the link that delivered a.
func (a *arrival) before(o *origin) instant {
	v := a.link.view(o)
	previous := a.Seq - 1
	switch {
	case a.old:
		return min(a.link.in.oldBefore, a.published)
	case previous == o.Upto:
		return min(o.Published, a.published)
	case previous == v.repair.lack.upto:
		return min(max(v.repair.lack.published, o.Published), a.published)
	case previous == v.skip:
		return min(v.skipAt, a.published)
	}
	return a.published
}

// jumps reports whether accepting the message would skip sequence numbers of o, as message 7 does if our high-water mark is
// 5. Our first message of o never counts as a jump.
func (a *arrival) jumps(o *origin) bool { return o.Upto > 0 && a.Seq-1 > o.Upto }

// onMsg handles a MSG frame. It runs for every message at every peer, so in the usual case it allocates nothing.
func (t *Tree) onMsg(l *link, m *wire.Msg, at instant) {
	o := t.originOf(l, m.Number)
	theirs := l.publishedAt(m, at)
	a := arrival{Msg: m, link: l, at: at, published: t.date(l, o, m.Seq, theirs), old: l.in.old}
	a.moved = a.published - theirs
	if a.old && m.Seq > 1 {
		l.in.oldBefore = t.date(l, o, m.Seq-1, l.in.oldBefore)
	}
	l.in.old = false
	if m.Context.Sampled && !a.precedesStart() { // see traceHistory
		a.span = m.Context.Child(t.spans)
	}
	if o.Own && t.forged(o, m.Seq, m) {
		return
	}
	v := l.view(o)
	a.unannounced = m.Seq > v.has && !a.old
	if !a.old {
		v.push.onPushed()
	}
	t.repair.onMessage(o, &a)
	v.learn(m.Seq)
	switch {
	case a.old:
		taken := t.backfill.takes(o, &a)
		if taken {
			t.accept(o, &a)
		}
		t.backfill.onOld(o, &a, taken)
	case a.jumps(o) && (m.Seq-1 > v.repair.lack.upto || !t.repair.believes(l, o) && !t.repair.passesGap(l, o, m.Seq)):
		t.drop(&a, reasonGap)
		t.repair.onDropped(o)
	case m.Seq > o.Upto:
		t.noteStall(&a)
		t.accept(o, &a)
	default:
		v.told = max(v.told, m.Seq)
		t.stats.Duplicates++
		t.processed(&a, Duplicate, "", 0)
		t.repair.onDuplicate(o, &a)
	}
}

// accept adds a message to the log, from which readers and links get it.
func (t *Tree) accept(o *origin, a *arrival) {
	if a.span.Sampled {
		a.span.Span = t.stamp(o, a.Seq)
	}
	first := o.Upto == 0
	opensHole := a.jumps(o) && o.MaySplit() && !t.repair.givesUp(a.link, o)
	e := journal.Entry{Published: a.published, Before: a.before(o), Hops: uint16(a.Hops)}
	if t.repair.isDetour(a) {
		e.Flags = journal.Detour
	}
	if a.jumps(o) && !opensHole {
		t.lose(o, o.Lacks(a.Seq-1, e.Before), a.Seq-1)
		t.repair.onGivenUp(a.link, o)
		t.log.Abandon(&o.Origin, a.Seq-1)
	}
	e.Flags |= t.count(o, a)
	t.noteLateness(o, a, &e)
	t.dateAsCounted(o, a, &e)
	if planted.On(planted.DropMessage) && t.rng.IntN(1000) == 0 {
		e.Flags |= journal.Expired
	}
	if planted.On(planted.CorruptResent) && t.now > a.published+time.Second && len(a.Body) > 0 {
		a.Body[0] ^= 1
	}
	relayed := *a.Msg
	relayed.Time = t.clock(a.published)
	relayed.Hops++
	relayed.Span = a.span.Span
	relayed.Number = o.Slot
	switch {
	case a.old:
		t.log.Prepend(&o.Origin, e, &relayed, t.now)
	case opensHole:
		t.log.AppendBeyond(&o.Origin, e, &relayed, t.now)
		t.backfill.onJump(o)
	case a.jumps(o) && t.mayReturn(o, e.Before):
		t.log.AppendBeyondLost(&o.Origin, e, &relayed, t.now)
		t.backfill.onJump(o)
	default:
		t.log.Append(&o.Origin, e, &relayed, t.now)
	}
	if first {
		t.onFirst(o, a)
	} else if a.old {
		return
	}
	t.repair.announce.onMessage(o, e.Flags&journal.Detour == 0)
	o.movedAt = t.now
	o.taken++
	v := a.link.view(o)
	v.told = max(v.told, a.Seq)
	countCatchUp(a, first)
	t.repair.onMarkMoved(o, a)
}

// onFirst is called when we accept our first message of origin o. The publisher's name is taken from the link that delivered
// this message.
func (t *Tree) onFirst(o *origin, a *arrival) {
	o.Name = a.link.in.names[a.Number].publisher
	o.Local = o.Local || a.link.sender
	for _, l := range t.links {
		l.view(o).named = false
	}
	t.backfill.onFirst(o, a)
	if t.repair.offered(o) {
		t.repair.miss(o)
	}
}
