package overlay

import (
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// crowdBurst and crowdPerSecond bound how many announcements we look at. When hundreds of peers start at once, the
	// others are not needed: a burst fills the table of candidates twice, and shuffles bring the rest.
	crowdBurst     = 64
	crowdPerSecond = 8
	// sourcePerSecond is the share of one source address, after the same burst. Addresses are dealt to sourcePlaces
	// places by a hash, and those in one place share it.
	sourcePerSecond = 4
	sourcePlaces    = 16
	// creditPerDial is how many more announcements we look at for each peer that has dialled us from their address. A connection
	// cannot be forged, and a short-lived program makes about so many from its start to its goodbye. Without it, such programs
	// would use up their host's share, and then not find us.
	creditPerDial = 8
	// answersWanted is about how many peers answer one that seeks links. Each answers one source once in answerEvery.
	answersWanted = 8
	answerEvery   = time.Second
	answerPlaces  = 64
)

// crowd bounds the attention that we give to announcements, so that neither a large mesh nor a liar can take up our
// time, and no source can take up that of the others.
type crowd struct {
	all     bucket
	sources [sourcePlaces]bucket
	next    time.Time // we ignore what comes before
}

func newCrowd() (c crowd) {
	c.all = bucket{rate: crowdPerSecond, burst: crowdBurst}
	for i := range c.sources {
		c.sources[i] = bucket{rate: sourcePerSecond, burst: crowdBurst}
	}
	return c
}

// admit reports whether we look at an announcement.
func (c *crowd) admit(now time.Time, from netip.AddrPort) bool {
	if !c.sources[place(netip.AddrPortFrom(from.Addr(), 0), sourcePlaces)].take(now) {
		return false
	}
	ok := c.all.take(now)
	if c.all.level < 1 {
		c.next = c.all.next()
	}
	return ok
}

// credit notes that a peer has dialled us from an address.
func (c *crowd) credit(now time.Time, from netip.AddrPort) {
	c.sources[place(netip.AddrPortFrom(from.Addr(), 0), sourcePlaces)].add(now, creditPerDial)
	c.all.add(now, creditPerDial)
	c.next = time.Time{}
}

// credit notes that a peer has dialled us. Our answer has reached it, so the next program at that address is answered at once.
// Otherwise that one would seek for a second, and its announcements would use up the share of all others.
func (o *Overlay) credit(from netip.AddrPort) {
	o.crowd.credit(o.now, from)
	o.answered = slices.DeleteFunc(o.answered, func(last answered) bool { return last.from.Addr() == from.Addr() })
}

// place deals an address to one of n places.
func place(a netip.AddrPort, n uint32) uint32 {
	h := uint32(a.Port())
	for _, b := range a.Addr().As16() {
		h = h*31 + uint32(b)
	}
	return h % n
}

// Announcement is what this peer would announce of itself now, without a trace context.
func (o *Overlay) Announcement() wire.Announcement {
	slots := o.Slots()
	if o.isDeclinedByAll() { // A full peer answers only a sender, and referrals seldom name it.
		slots = wire.Slots{}
	}
	return wire.Announcement{
		ID: o.cfg.ID, Name: o.cfg.Name, Port: o.cfg.Port, Slots: slots,
		Root: o.root.id, RootSeq: o.root.seq, Seeking: o.Seeking(), Leaving: o.leaving,
	}
}

// HearsFrom is when the next announcement is heard. Heard ignores those that come before, so the shell need not call it.
func (o *Overlay) HearsFrom() time.Time { return o.crowd.next }

// Heard takes an announcement that came from the given address. It reports whether it was consistent in Trickle's sense
// (RFC 6206 section 4.2): whether it said what we would say as well.
func (o *Overlay) Heard(now time.Time, from netip.AddrPort, a *wire.Announcement) (consistent bool) {
	if now.Before(o.crowd.next) || o.leaving || a.ID == o.cfg.ID {
		return false
	}
	if onlySends(a.Slots) && !o.takesLinks() {
		return false // neither can dial the other, and a crowd of senders must not drown the answer that we wait for
	}
	o.begin(now)
	defer o.settle()
	addr := netip.AddrPortFrom(from.Addr().Unmap(), a.Port)
	if !dialable(addr) {
		return false
	}
	if !o.crowd.admit(o.now, plain(from)) {
		o.counts.limit("announcements")
		return false
	}
	if o.heardOutdated(addr, a) {
		return false
	}
	if a.Leaving {
		// A link has its own goodbye: a datagram, which anybody can forge, does not end it.
		if p := o.at(addr); p != nil && p.id == a.ID && !p.linked {
			o.left(p)
		}
		o.root.onGoodbye(o, a.ID)
		return false
	}
	if o.linkTo(a.ID) == nil && !onlySends(a.Slots) { // a link tells us more
		o.meet(addr, a)
	}
	if a.Seeking {
		o.answer(plain(from), a)
	}
	return !a.Seeking && a.Root == o.root.id
}

// meet notes in the table of candidates what an announcement says.
func (o *Overlay) meet(addr netip.AddrPort, a *wire.Announcement) {
	p := o.at(addr)
	stranger := p == nil
	switch {
	case stranger:
		p = o.addRumour(peer{addr: addr, id: a.ID, name: a.Name, free: a.Slots.Free(), by: "announcement", teller: addr.Addr()})
		p.source = o.discovered(a, addr, "new-peer")
	case p.id == a.ID:
	case p.linked, p.id == o.cfg.ID, p.met && !p.dead && o.since(p.heard) < sourceFor:
		return // a datagram does not replace a peer with which we have just spoken
	default:
		o.name(p, a.ID, a.Name) // another process listens there now
		p.by, p.told = "announcement", o.present
		p.source = o.discovered(a, addr, "new-peer")
	}
	if p.heard < p.hinted {
		p.hinted = 0 // that was a guess, and this is its first sign of life since
	}
	if p.dead || p.free == 0 && a.Slots.Free() > 0 {
		o.hint(p, heardWithin)
	}
	was := p.part
	p.foreign, p.free, p.heard, p.part = false, a.Slots.Free(), o.present, o.partOf(a.Root, a.RootSeq, a.Slots)
	if o.isApart(p) {
		if was.root != a.Root {
			p.source, p.told = o.discovered(a, addr, "other-root"), o.present
		}
		if stranger {
			o.mix.onStranger(o, p)
		}
		o.news() // the other part must hear of ours
		o.suspect(p, false)
	}
}

func (o *Overlay) discovered(a *wire.Announcement, addr netip.AddrPort, reason wire.Reason) wire.Context {
	ctx := o.span(a.Context)
	o.event(Event{Kind: Discovered, Start: o.now, End: o.now, Context: shown(ctx), Parent: shown(a.Context),
		Peer: a.ID, Name: a.Name, Addr: addr, By: "announcement", Reason: reason})
	return ctx
}

// answered is an answer to an announcement.
type answered struct {
	from  netip.AddrPort
	at    moment
	place uint32 // of from, among answerPlaces
}

// forgetAnswers frees the list of answers once the newest is too old to count.
func (o *Overlay) forgetAnswers() {
	if n := len(o.answered); n > 0 && o.since(o.answered[n-1].at) >= answerEvery {
		o.answered = nil
	}
}

// living is how many candidates have not failed to answer.
func (o *Overlay) living() (n int) {
	for _, p := range o.peers {
		if !p.dead {
			n++
		}
	}
	return n
}

// answer answers a peer that seeks links, if we have a slot for it. A peer without any link is answered by full ones
// too: they make room for it, or know where there is some.
func (o *Overlay) answer(from netip.AddrPort, a *wire.Announcement) {
	full := o.Slots().Free() == 0 && o.guestToEvict() == nil
	if !o.takesLinks() || o.linkTo(a.ID) != nil || full && a.Slots.Degree() > 0 {
		return
	}
	recent := func(last answered) bool { return o.since(last.at) < answerEvery }
	repeated := slices.ContainsFunc(o.answered, func(last answered) bool { return last.from == from && recent(last) })
	if repeated || o.rng.IntN(o.living()+1) >= answersWanted {
		return
	}
	next := answered{from, o.present, place(from, answerPlaces)}
	o.answered = slices.DeleteFunc(o.answered, func(last answered) bool { return last.place == next.place || !recent(last) })
	o.answered = append(o.answered, next)
	o.effect(Effect{Action: Announce, Addr: from, Why: "answer"})
}
