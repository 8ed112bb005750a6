package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// This file has the one rule for what is owed to which peer. Live labs, scenarios and container tests ask it.
//
// A message is owed to every peer that was running when it was said, other than its publisher. It is owed no more to a peer
// that has ended, and to none if it died with its publisher, which had no time to hand it on. A peer that is paused or cut
// off cannot have it yet, and if that lasts longer than messages are kept, it never will. A peer that cannot be dialled is
// owed nothing.
//
// Data folders and kept values add to this rule: see saved.go and values.go. Transient messages and a time to live take from it:
// see transient.go.
//
// What is not owed is still counted. Each living peer that lacks a message is in one figure: lost, expired or pending.

const (
	// startGrace is for a peer that starts just when a message is sent: only the peers know exactly which was first.
	startGrace = 25 * time.Millisecond
	// handedOn is how long a publisher must have lived after it said something, linked and in a whole network, for its message
	// to be owed to all though no living peer has it: a second gets it over a link that stalls for a retransmission or two.
	handedOn = time.Second
	// lateAfter is how long a message may take where nothing is in its way. After that it is lost.
	lateAfter = 10 * time.Second
	// keptFor is the share of the retention window in which a message is certainly kept: a log forgets in whole pages.
	keptFor = 0.9
)

type standing uint8

const (
	notOwed     standing = iota // it is not owed the message, and does not have it
	isSelf                      // it said the message
	hasIt                       // it was owed the message, and has or had it
	hasExtra                    // it has the message though it was not owed it: it asked for history
	isDue                       // it should have the message, and does not yet
	isBlocked                   // likewise, but it is paused or cut off from all peers that have it
	isExpired                   // it was paused or cut off for longer than the message was kept
	wasDue                      // it ended before it had the message
	diedWith                    // the message died with its publisher
	isUnserved                  // it cannot be dialled and lacks the message, which is still kept
	wasUnserved                 // likewise, and the message is no longer kept
	lostToValue                 // it is a value, and the peer has one that may have won against it
	outlived                    // its time to live ended before the peer had it
	passedBy                    // it is transient, and will not reach the peer any more
	standings                   // how many there are
)

func (s standing) unserved() bool { return s == isUnserved || s == wasUnserved }

func (s standing) missing() bool { return s == isDue || s == isBlocked || s == isExpired }

// stand calls do with how each peer stands to a message, and by which of its runs.
func (m *Model) stand(msg *message, do func(p *place, r *run, what standing)) {
	var holders *holders
	for _, p := range m.places {
		r, what := m.owed(msg, p)
		if what == isDue || what == isUnserved {
			if holders == nil {
				holders = m.holders(msg)
			}
			what = m.blocked(msg, p, holders)
		}
		if msg.mayLapse() {
			what = m.lapse(msg, p, r, what)
		}
		do(p, r, what)
	}
}

// owed says how a peer stands to a message as far as that depends on the two alone.
func (m *Model) owed(msg *message, p *place) (r *run, what standing) {
	if m.nodes {
		return msg.nodeOwed(p)
	}
	if r, what = m.owedAfterRestart(msg, p); r != nil {
		return r, what
	}
	r = p.runAt(msg.said)
	if r != nil && (runRef{p.Number, r.number}) == msg.origin {
		return r, isSelf
	}
	if r != nil {
		if h := msg.hopTo(runRef{p.Number, r.number}); h != nil && h.delivery() && (h.event || h.recovered || !m.cfg.Own) {
			return r, hasIt
		}
	}
	if c := p.current(); c != nil && c != r {
		if h := msg.hopTo(runRef{p.Number, c.number}); h != nil && h.delivery() {
			return c, hasExtra
		}
	}
	switch {
	case r == nil || !msg.sure || p.Visitor:
		return nil, notOwed
	case !r.ended.IsZero():
		return r, wasDue
	case msg.said.Sub(later(r.began, r.upBy)) < startGrace && m.old(msg, p, r):
		return r, notOwed
	case m.superseded(msg, p, r):
		return r, lostToValue
	case p.unreachable():
		return r, isUnserved
	}
	return r, isDue
}

// old reports whether a peer that has just started may rightly take a message for older than itself.
func (m *Model) old(msg *message, p *place, r *run) bool {
	if m.virtual && !r.linked.IsZero() && r.linked.Before(msg.said) {
		return false // it had a link by then, so it was up
	}
	h := msg.hopTo(runRef{p.Number, r.number})
	return h == nil || h.drop == "" || h.drop == "old"
}

// side is the side of the network that a peer is on. One that loses all that it sends is cut off like an isolated one.
func side(n fleet.Network, peer int) int {
	if n.Loss[peer] >= 1 {
		return -peer
	}
	return n.Side(peer)
}

// holders are the peers from which a message can still be had.
type holders struct {
	any   bool         // a living peer has it
	sides map[int]bool // of the network on which a running one does
	firm  bool         // its publisher had the time to hand it on to all
}

func (m *Model) holders(msg *message) *holders {
	if m.nodes {
		return m.nodeHolders(msg)
	}
	h := &holders{sides: map[int]bool{}}
	net := m.network.last()
	add := func(r runRef) {
		if p := m.known(r.number); p != nil && p.Alive && p.Run == r.run && !p.unreachable() {
			h.any = true
			h.sides[side(net, p.Number)] = h.sides[side(net, p.Number)] || !p.Paused
		}
	}
	add(msg.origin)
	if by := m.known(msg.origin.number); by != nil && by.Alive && by.Run == msg.origin.run {
		h.any = true // also if it cannot be dialled: the message has not died
	}
	if by := m.known(msg.origin.number); by != nil && msg.saved {
		add(runRef{by.Number, by.Run}) // each of its runs has it from the disk
	}
	for i := range msg.hops {
		if msg.hops[i].delivery() {
			add(msg.hops[i].to)
		}
	}
	by, until := m.publisher(msg), msg.said.Add(handedOn)
	if by == nil {
		return h
	}
	until = later(until, by.linked.Add(handedOn)) // a peer publishes before it has a link
	ended := by.ended
	if !by.killedAt.IsZero() {
		ended = by.killedAt
	}
	neverLinked := by.linked.IsZero() && m.cfg.Own && !m.foreign
	if !ended.IsZero() && (ended.Before(until) || neverLinked) {
		if by.how != string(fleet.Stop) { // a peer that stops hands on first what it has accepted
			return h
		}
		until = ended
	}
	// Whether the network was whole, and no peer paused.
	h.firm = !m.network.during(msg.said, until, func(n fleet.Network) bool { return !n.Whole() }) &&
		!slices.ContainsFunc(m.places, func(p *place) bool { return p.pauses.during(msg.said, until, func(paused bool) bool { return paused }) })
	return h
}

// blocked says how a peer stands to a message that it lacks.
func (m *Model) blocked(msg *message, p *place, h *holders) standing {
	reach := h.sides[side(m.network.last(), p.Number)]
	switch {
	case !h.any && !h.firm && !msg.saved:
		return diedWith
	case p.unreachable() && m.now.Sub(msg.said) > m.cfg.Retain:
		return wasUnserved
	case p.unreachable():
		return isUnserved
	case !msg.transient && !m.nodes && m.expired(msg, p):
		return isExpired
	case p.Paused || !reach && (!h.firm || msg.saved && p.Started.After(msg.said)):
		return isBlocked
	}
	return isDue
}

// expired reports whether a peer was paused or cut off from a message's publisher for longer than the message is kept.
// A cut lasts until the peers have linked again.
func (m *Model) expired(msg *message, p *place) bool {
	paused := func(paused bool) bool { return paused }
	apart := func(n fleet.Network) bool { return side(n, p.Number) != side(n, msg.origin.number) }
	// A message that was said just before may meet what is in its way.
	until := later(msg.said, m.lastReturn(msg, p)).Add(handedOn)
	for again := true; again; {
		again = false
		spells := []*spell{p.pauses.spell(until, paused), m.network.spell(until, apart), m.relinking(msg, p, until)}
		if by := m.known(msg.origin.number); by != nil {
			spells = append(spells, by.pauses.spell(until, paused))
		}
		for _, s := range spells {
			if s != nil && s.until.IsZero() {
				until = m.now
			} else if s != nil && s.until.After(until) {
				until, again = s.until, true
			}
		}
	}
	if until.Equal(msg.said.Add(handedOn)) {
		return false
	}
	return until.Sub(msg.said) > time.Duration(float64(m.cfg.Retain)*keptFor) || m.messages.saidBetween(msg, until) > float64(m.cfg.RetainBytes)*keptFor
}

// saidBetween is how many bytes were said after a message until some time.
func (l *ledger) saidBetween(msg *message, until time.Time) (bytes float64) {
	for _, later := range slices.Backward(l.order) {
		if later == msg {
			break
		}
		if !later.said.After(until) && !later.transient {
			bytes += float64(later.size)
		}
	}
	return bytes
}

// publisher is the run that said a message, or nil if it is not known, or no longer.
func (m *Model) publisher(msg *message) *run {
	if p := m.known(msg.origin.number); p != nil {
		if i := slices.IndexFunc(p.runs, func(r run) bool { return r.number == msg.origin.run }); i >= 0 {
			return &p.runs[i]
		}
	}
	return nil
}

// neverRead reports whether a message died with its publisher, which alone had it.
func (m *Model) neverRead(msg *message) bool {
	if !msg.sure || msg.heard() || msg.saved || msg.refused {
		return false
	}
	h := m.holders(msg)
	return !h.any && !h.firm
}

// diedUnread is neverRead for a publisher that is known to have ended: one that is out of reach may come back.
func (m *Model) diedUnread(msg *message) bool {
	by := m.publisher(msg)
	return by != nil && by.how != string(silence) && m.neverRead(msg)
}

func (msg *message) heard() bool {
	return slices.ContainsFunc(msg.hops, func(h hop) bool { return h.delivery() })
}

// shown reports whether there is anything to show of a message: not if all that we know is that a peer dropped it.
func (msg *message) shown() bool { return msg.sure || msg.heard() }

// keeping is which peers still have a message for those that missed it, and until when.
type keeping struct {
	by    []int
	until time.Time // zero: none, or no longer
}

// kept says which peers keep a message: until the retention window closes, or their memory is full.
func (m *Model) kept(msg *message) (k keeping) {
	until := msg.said.Add(m.retention(msg))
	if !until.After(m.now) {
		return k
	}
	heirs := m.heirs(msg)
	for _, p := range m.places {
		c := p.current()
		if c == nil || !p.Alive {
			continue
		}
		self := runRef{p.Number, c.number}
		ordinal := msg.ordinal
		if slices.Contains(heirs, self) || msg.saved && p.Number == msg.origin.number && self != msg.origin {
			ordinal = 1 // history is evicted first
		} else if self != msg.origin {
			h := msg.hopTo(self)
			if h == nil || !h.delivery() {
				continue
			}
			ordinal = h.ordinal
		}
		if msg.transient || ordinal == 0 || ordinal > p.said.evicted {
			k.by = append(k.by, p.Number)
		}
	}
	if len(k.by) > 0 {
		k.until = until
	}
	return k
}

// heirs are the runs that began after a message was said, and took it as history. No peer tells of that, so it is an
// estimate: logs had room for the message, and a run that had it could be reached for a second.
func (m *Model) heirs(msg *message) (list []runRef) {
	if msg.transient {
		return nil
	}
	type life struct {
		ref runRef
		*run
	}
	var had, later []life
	for _, p := range m.places {
		for i := range p.runs {
			r := life{runRef{p.Number, p.runs[i].number}, &p.runs[i]}
			if h := msg.hopTo(r.ref); r.ref == msg.origin || h != nil && h.delivery() {
				had = append(had, r)
			} else if r.began.After(msg.said) {
				later = append(later, r)
			}
		}
	}
	slices.SortFunc(later, func(a, b life) int { return a.began.Compare(b.began) })
	for _, r := range later {
		until := r.began.Add(handedOn)
		if m.messages.saidBetween(msg, until) < float64(m.cfg.RetainBytes)/2 && slices.ContainsFunc(had, func(h life) bool {
			apart := func(n fleet.Network) bool { return n.Apart(h.ref.number, r.ref.number) }
			return (h.ended.IsZero() || h.ended.After(until)) && !m.network.during(r.began, until, apart)
		}) {
			had, list = append(had, r), append(list, r.ref)
		}
	}
	return list
}

// settle closes the messages that all peers have that are owed them, once their spans have come or had their time.
func (m *Model) settle(now time.Time) {
	l := &m.messages
	l.open = slices.DeleteFunc(l.open, func(msg *message) bool {
		if !msg.recheck || !m.settled(msg, now) {
			return false
		}
		msg.closed = true
		if msg.mayLapse() {
			l.dirty[msg] = true // time alone may have changed to which peers it is owed
		}
		if msg.measured {
			return true
		}
		msg.measured = true
		m.measures.add(m.sample(msg), max(maxSamples, m.cfg.Messages/4))
		if m.neverRead(msg) && !msg.transient {
			m.measures.neverRead++
		}
		if m.unsaid(msg) {
			m.measures.unexpected++
			m.note(Event{At: now, Kind: kindUnexpected, Peer: msg.origin.number, Text: "did not publish " + quantity.Quote(msg.text, 40) + ", which others delivered"})
		}
		return true
	})
}

// spansFor is how long the spans of a message may come after all peers have it.
const spansFor = 3 * time.Second

// settled reports whether nothing more is to be expected of a message.
func (m *Model) settled(msg *message, now time.Time) bool {
	t := m.tally(msg)
	if t[hasIt] > 0 && t[isDue] == 0 && msg.sure {
		m.flowed(msg)
	}
	if t.missing()+t.unserved() > 0 || !msg.sure {
		msg.recheck = msg.sure && msg.mayLapse()
		return false
	}
	if m.unsaid(msg) && now.Sub(msg.changed) < lateAfter {
		return false // its publisher may not have told yet
	}
	if now.Sub(msg.changed) >= spansFor {
		return true
	}
	if m.neverRead(msg) {
		return false // a peer may have it that has not told yet
	}
	for i := range msg.hops {
		if msg.hops[i].event && !msg.hops[i].traced {
			return false
		}
	}
	return msg.spanned
}

// unsaid reports whether others have delivered a message that its publisher, which lives, has not told of.
func (m *Model) unsaid(msg *message) bool {
	by := m.publisher(msg)
	return m.cfg.Own && !msg.told && by != nil && by.ended.IsZero()
}

func (m *Model) sample(msg *message) sample {
	s := sample{took: -1, steady: m.steady(msg)}
	for i := range msg.hops {
		if h := &msg.hops[i]; h.delivery() {
			s.took, s.hops = max(s.took, msg.since(h.at)), max(s.hops, h.links)
		}
	}
	return s
}
