package plumtree

import (
	"math"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/topic"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// This file is the part of push that serves a neighbor with a narrow line (sieve.go, window.go).
//
//   - A neighbor with a sieve gets the matches of its filters, the kept values, and the peers' own
//     topics except replies. Stubs stand for all other messages. We do not sift on a link to a parent
//     that relays for us.
//   - A stub goes out before the next message of its origin, and otherwise after a quarter of a
//     second. If the filters change before that, we examine its messages again.
//   - The neighbor gets no announcements that it has not asked for, and no history from before its
//     start.
//   - If the wanted messages exceed a line that is surely narrow, they cause no backpressure. They
//     wait for up to ten seconds, or until they fill half of the log, so a burst arrives whole.
//     After that the link is overloaded: a message that does not fit the window is dropped. Quiet
//     topics may exceed the window, so that an alarm survives a flood.

// servedLink is the neighbor's sieve on one link.
type servedLink struct {
	version uint64 // version is 0 unless the neighbor has asked for a sieve.
	scope   uint64
	filters topic.Set[wire.Filter]
	crowded bool // The neighbor has sent over maxFilters, so filters is incomplete.
	text    wire.NoteText

	pending      []*journal.Origin // pending lists the origins that may have a run.
	pendingAt    journal.Place     // No run begins before this place in the log.
	pendingSince instant

	overloadedUntil instant
	topicBytes      map[string]int // While overloaded, the bytes sent of each topic since topicsSince.
	topicsSince     instant
}

// run is a range of consecutive messages that we have not sent, and not yet replaced with a stub.
type run struct {
	count, dropped uint64
	last           uint64
	published      instant // published is the date of the last message.
}

// fate is what happens to a message on a link to a narrow line.
type fate int

const (
	fateSend fate = iota
	fateWait
	fatePass // no reader wants the message
	fateDrop // the message is wanted, but does not fit the line
)

const (
	// maxRun is the most messages that one stub stands for.
	maxRun = math.MaxUint16
	// stubAfter is how long a run may grow. A new reader may get messages of that age. With many
	// origins the time is longer, so that at most one stub is due in each stubEvery.
	stubAfter = 250 * time.Millisecond
	stubEvery = 10 * time.Millisecond
	// siftCost is the number of bytes that an unsent message counts against sliceBytes.
	siftCost = 32
	// overloadAfter is how long wanted messages may wait for a narrow line. overloadFor is how long
	// the link stays overloaded after a dropped message.
	overloadAfter = 10 * time.Second
	overloadFor   = time.Second
	// A topic is quiet until quietBytes of it have been sent within overloadFor.
	quietBytes = 8 << 10
)

func (s *servedLink) on() bool { return s.version > 0 }

// isNarrow reports whether l has a send window or a sieve.
func (l *link) isNarrow() bool { return l.window.on || l.served.on() }

func (s *servedLink) onFilter(note wire.Note) {
	text, complete := s.text.Add(note)
	if !complete {
		return
	}
	filter, err := wire.ParseFilter(text)
	switch {
	case note.Count == removeFilter:
		s.filters.Remove(text)
	case err != nil || s.filters.Len() >= maxFilters:
		s.crowded = true
	default:
		s.filters.Add(filter)
	}
}

// onSieve handles a noteSieve.
func (p *push) onSieve(l *link, note wire.Note) {
	p.unsift(l)
	if note.Count == 0 {
		l.served = servedLink{}
		return
	}
	l.served.version = note.Count
	l.served.scope = note.Subject
}

// isRead reports whether a reader at the neighbor may want a message.
func (s *servedLink) isRead(h *wire.Head) (found bool) {
	own := strings.HasPrefix(h.Topic, ownPrefix) && !strings.HasPrefix(h.Topic, replyPrefix)
	if own || s.crowded || s.scope >= everything || s.scope == allVisible && !h.Hidden {
		return true
	}
	s.filters.Match(h.Topic, func(f wire.Filter) { found = found || f.Match(h.Topic) })
	return found
}

// sifts reports whether the neighbor's sieve applies to what we push on l.
func (p *push) sifts(l *link) bool {
	relaysForUs := l == p.parent && !l.push.child
	return l.served.on() && !relaysForUs
}

// sheds reports whether l loses messages instead of slowing the publishers down. A neighbor that is
// merely busy is not sure of a narrow line. A line that has become fast opens its window before
// strainAfter has passed.
func (p *push) sheds(l *link) bool {
	return l.window.sure && p.sifts(l) && (l.window.isBehindFor(strainAfter, p.now) || p.now < l.served.overloadedUntil)
}

// sendNarrow is sendSlice for a link to a narrow line.
func (p *push) sendNarrow(l *link) {
	c := &l.push
	l.window.stalled = false
	for left := sliceBytes; left > 0; {
		chunk, e := p.log.Next(&c.at)
		if e == nil {
			l.window.onCaughtUp()
			if c.grafted || p.toAll { // The neighbor waits for the stubs, or will get no later ones.
				p.sendStubs(l)
			}
			p.reachEnd(c)
			return
		}
		o := p.log.Of(e)
		if !p.isDue(l, o, e) {
			c.at.Index++
			left -= skipCost
			continue
		}
		switch fate := p.fateOf(l, chunk, e); fate {
		case fateWait:
			l.window.onStalled(p.now)
			return
		case fateSend:
			p.sendStub(l, o)
			left -= p.offer(l, chunk, e)
			if l.views[e.Slot].sent == e.Seq {
				l.window.onSent(len(chunk.Text(e)) + headerBytes)
			}
		default:
			p.sift(l, o, e, fate == fateDrop)
			left -= siftCost
		}
		c.at.Index++
	}
}

func (p *push) fateOf(l *link, chunk *journal.Chunk, e *journal.Entry) fate {
	fits := l.window.fits()
	if !p.sifts(l) {
		if fits {
			return fateSend
		}
		return fateWait
	}
	head := chunk.Head(e)
	read := l.served.isRead(&head) && !(planted.On(planted.SiftWanted) && e.Seq%16 == 0)
	overloaded := p.isOverloaded(l, e)
	switch {
	case !read && head.Version == 0:
		return fatePass
	case !overloaded && fits:
		return fateSend
	case !overloaded:
		return fateWait
	case l.served.admit(head.Topic, len(chunk.Text(e)), &l.window, p.now):
		return fateSend
	}
	l.served.overloadedUntil = p.now + overloadFor
	if !read { // The value reaches the neighbor's table by anti-entropy.
		return fatePass
	}
	return fateDrop
}

// isOverloaded reports whether e may not wait for the window of l.
func (p *push) isOverloaded(l *link, e *journal.Entry) bool {
	if !p.sheds(l) {
		return false
	}
	tooOld := l.window.isBehindFor(overloadAfter, p.now) && p.now-e.Published > overloadAfter
	return p.now < l.served.overloadedUntil || tooOld || p.log.Behind(l.push.at) > p.log.Limit/2
}

// admit reports whether an overloaded link takes a message. If so, it counts the message for its topic.
func (s *servedLink) admit(topic string, size int, w *windowLink, now instant) bool {
	if s.topicBytes == nil || now-s.topicsSince >= overloadFor {
		s.topicBytes = map[string]int{}
		s.topicsSince = now
	}
	quiet := s.topicBytes[topic] < quietBytes
	if !w.fits() && (!quiet || !w.fitsReserve()) {
		return false
	}
	s.topicBytes[topic] += size + headerBytes
	return true
}

// sift adds e to the run of its origin on l. A message that does not follow the neighbor's last one
// gets a stub of its own, so that the neighbor applies the usual rules for a first message or a gap.
func (p *push) sift(l *link, o *journal.Origin, e *journal.Entry, dropped bool) {
	v := &l.views[e.Slot]
	r := &v.sieveView().run
	alone := v.fresh() || e.Seq != v.sent+1
	if alone || r.last != v.sent {
		p.sendStub(l, o)
	}
	if !p.leadUpTo(l, o, e) {
		return
	}
	s := &l.served
	if len(s.pending) == 0 {
		s.pendingAt = l.push.at
		s.pendingSince = p.now
	} else if l.push.at.Before(s.pendingAt) {
		s.pendingAt = l.push.at
	}
	if r.count == 0 && !slices.Contains(s.pending, o) {
		s.pending = append(s.pending, o)
	}
	r.count++
	r.last = e.Seq
	r.published = e.Published
	if dropped {
		r.dropped++
	}
	v.sent = e.Seq
	v.told = max(v.told, e.Seq)
	v.sieve.passed = e.Seq
	if alone || r.count == maxRun {
		p.sendStub(l, o)
	}
}

// runOf returns the run of o on l, or nil.
func (p *push) runOf(l *link, o *journal.Origin) *run {
	v := l.views[o.Slot].sieve
	forgotten := p.log.OriginOf(journal.Publisher(o.ID)) != o
	if v == nil || v.run.count == 0 || forgotten {
		return nil
	}
	return &v.run
}

// sendStub ends the run of o on l, if there is one.
func (p *push) sendStub(l *link, o *journal.Origin) {
	r := p.runOf(l, o)
	if r == nil {
		return
	}
	p.tellClock(l)
	stub := wire.Msg{Time: max(p.clock(r.published), 0), Hops: 1, Number: p.mark(l, o, r.last).Number, Seq: r.last}
	note := wire.Note{Kind: notePass, Subject: l.served.version<<countBits | r.dropped, Count: r.count}
	p.send(l, wire.AppendMsg(wire.AppendNote(nil, note), &stub))
	*r = run{}
}

func (p *push) sendStubs(l *link) {
	for _, o := range l.served.pending {
		p.sendStub(l, o)
	}
	l.served.pending = nil
}

// unsift cancels all runs on l, and moves the cursor back to their first message.
func (p *push) unsift(l *link) {
	s := &l.served
	for _, o := range s.pending {
		r := p.runOf(l, o)
		if r == nil {
			continue
		}
		if v := &l.views[o.Slot]; v.sent == r.last {
			v.sent = max(r.last-r.count, v.has)
		}
		*r = run{}
		if s.pendingAt.Before(l.push.at) {
			l.push.at = s.pendingAt
		}
	}
	s.pending = nil
}

// stubsAt returns when the stubs of l are due. They are due early if their messages might leave the
// logs, because the neighbor would miss those after a change of its parent.
func (p *push) stubsAt(l *link) instant {
	s := &l.served
	switch {
	case len(s.pending) == 0 || l.full:
		return never
	case p.log.Behind(s.pendingAt)-p.log.Behind(l.push.at) > p.log.Limit/holdShare:
		return p.now
	}
	return s.pendingSince + max(stubAfter, stubEvery*instant(len(s.pending)))
}

// tendNarrow sends the stubs and the tick that are due on l.
func (p *push) tendNarrow(l *link) {
	if p.now >= p.stubsAt(l) {
		p.sendStubs(l)
	}
	if tick, due := l.window.tick(p.now); due {
		p.sendNotes(l, tick)
	}
}

// hasOnlyPart reports whether stubs have stood for messages of ours on l that no other neighbor has
// confirmed.
func (h *handoff) hasOnlyPart(l *link) bool {
	v := l.view(h.self).sieve
	return v != nil && v.passed > 0 && h.inEarlierEpochs()+v.passed > h.confirmed
}

// acknowledgedBySieves replaces the acknowledgment of a neighbor that has only a part of our messages,
// and so cannot pass them on. It counts only if all neighbors are like that and have acknowledged too.
func (h *handoff) acknowledgedBySieves() uint64 {
	least := h.stats.Published
	for _, l := range h.links {
		switch {
		case l.sender || l.handoff.stopping || l.served.on() && !h.push.eager(l):
		case h.hasOnlyPart(l):
			least = min(least, l.handoff.acknowledged())
		default:
			return 0
		}
	}
	return least
}
