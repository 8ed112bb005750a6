package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// This file has the one rule for which message is expected at which peer. Live labs, scenarios and container tests ask it.
//
// A message is expected at every peer that was running when it was published, other than its publisher. It is no longer
// expected at a peer that has ended, and at none if it died with its publisher, which had no time to hand it on. A peer that is
// paused or cut off cannot have it yet, and if that lasts longer than messages are kept, it never will. Nothing is expected at
// a peer that cannot be dialled.
//
// Data folders and kept values add to this rule: see expected_saved.go. Transient messages and a time to live take from it:
// see expected_transient.go.
//
// What is not expected is still counted. Each living peer that lacks a message is in one figure: lost, expired or pending.

// expectations is the part that applies this rule. It has no state, and changes none.
type expectations struct {
	env      *environment
	roster   *roster
	topology *topology
	messages *messageLog
	tables   *valueTables
}

const (
	// startGrace is for a peer that starts just when a message is sent: only the peers know exactly which was first.
	startGrace = 25 * time.Millisecond
	// handedOn is how long a publisher must have lived after it published something, linked and in a whole network, for its
	// message to be expected at all peers though no living one has it: a second gets it over a link that stalls for a
	// retransmission or two.
	handedOn = time.Second
	// lateAfter is how long a message may take where nothing is in its way. After that it is lost.
	lateAfter = 10 * time.Second
	// keptFor is the share of the retention window in which a message is certainly kept: a log forgets in whole pages.
	keptFor = 0.9
)

// standing says whether a message is expected at a peer, and whether it has come.
type standing uint8

const (
	notExpected       standing = iota // the peer need not have the message, and does not
	isSelf                            // the peer published the message
	hasIt                             // the peer should have the message, and has or had it
	hasExtra                          // the peer has the message though it need not: it asked for history
	isDue                             // the peer should have the message, and does not yet
	isBlocked                         // likewise, but it is paused or cut off from all peers that have it
	isExpired                         // the peer was paused or cut off for longer than the message was kept
	endedFirst                        // the peer ended before it had the message
	diedWithPublisher                 // the message died with its publisher
	isUnserved                        // the peer cannot be dialled and lacks the message, which is still kept
	wasUnserved                       // likewise, and the message is no longer kept
	lostToValue                       // the message is a value, and the peer has one that may have won against it
	ttlEnded                          // the message's time to live ended before the peer had it
	missedTransient                   // the message is transient, and will not reach the peer any more
	standings                         // how many there are
)

func (s standing) unserved() bool { return s == isUnserved || s == wasUnserved }

func (s standing) missing() bool { return s == isDue || s == isBlocked || s == isExpired }

// eachStanding calls do with how each peer stands to a message, and by which of its runs.
func (ex *expectations) eachStanding(msg *message, do func(p *place, r *run, what standing)) {
	var holders *holders
	for _, p := range ex.roster.all() {
		r, what := ex.standingOf(msg, p)
		if what == isDue || what == isUnserved {
			if holders == nil {
				holders = ex.holders(msg)
			}
			what = ex.blocked(msg, p, holders)
		}
		if msg.mayLapse() {
			what = ex.lapse(msg, p, r, what)
		}
		do(p, r, what)
	}
}

// standingOf says how a peer stands to a message as far as that depends on the two alone.
func (ex *expectations) standingOf(msg *message, p *place) (r *run, what standing) {
	if ex.env.nodes {
		return msg.nodeStanding(p)
	}
	if r, what = ex.standingAfterRestart(msg, p); r != nil {
		return r, what
	}
	r = p.runAt(msg.publishedAt)
	if r != nil && (runRef{p.Number, r.number}) == msg.origin {
		return r, isSelf
	}
	if r != nil {
		if h := msg.hopTo(runRef{p.Number, r.number}); h != nil && h.delivery() && (h.reported || h.recovered || !ex.env.cfg.Own) {
			return r, hasIt
		}
	}
	if c := p.current(); c != nil && c != r {
		if h := msg.hopTo(runRef{p.Number, c.number}); h != nil && h.delivery() {
			return c, hasExtra
		}
	}
	switch {
	case r == nil || !msg.confirmed || p.Visitor:
		return nil, notExpected
	case !r.ended.IsZero():
		return r, endedFirst
	case msg.publishedAt.Sub(later(r.began, r.upBy)) < startGrace && ex.mayBeOld(msg, p, r):
		return r, notExpected
	case ex.superseded(msg, p, r):
		return r, lostToValue
	case p.unreachable():
		return r, isUnserved
	}
	return r, isDue
}

// mayBeOld reports whether a peer that has just started may rightly take a message for older than itself.
func (ex *expectations) mayBeOld(msg *message, p *place, r *run) bool {
	if !r.linkedAt.IsZero() && r.linkedAt.Before(msg.publishedAt) {
		return false // it had a link by then, so it was up
	}
	h := msg.hopTo(runRef{p.Number, r.number})
	return h == nil || h.dropReason == "" || h.dropReason == "old"
}

// holders are the peers from which a message can still be had.
type holders struct {
	any   bool         // a living peer has the message
	sides map[int]bool // the sides of the network on which a running peer has the message
	firm  bool         // the publisher had the time to hand the message on to all
}

func (ex *expectations) holders(msg *message) *holders {
	if ex.env.nodes {
		return ex.nodeHolders(msg)
	}
	h := &holders{sides: map[int]bool{}}
	net := ex.topology.network()
	add := func(r runRef) {
		if p := ex.roster.known(r.number); p != nil && p.Alive && p.Run == r.run && !p.unreachable() {
			h.any = true
			h.sides[side(net, p.Number)] = h.sides[side(net, p.Number)] || !p.Paused
		}
	}
	add(msg.origin)
	if by := ex.roster.known(msg.origin.number); by != nil && by.Alive && by.Run == msg.origin.run {
		h.any = true // also if it cannot be dialled: the message has not died
	}
	if by := ex.roster.known(msg.origin.number); by != nil && msg.saved {
		add(runRef{by.Number, by.Run}) // each of its runs has it from the disk
	}
	for i := range msg.hops {
		if msg.hops[i].delivery() {
			add(msg.hops[i].to)
		}
	}
	by, until := ex.roster.publisher(msg), msg.publishedAt.Add(handedOn)
	if by == nil {
		return h
	}
	until = later(until, by.linkedAt.Add(handedOn)) // a peer publishes before it has a link
	ended := by.ended
	if !by.killedAt.IsZero() {
		ended = by.killedAt
	}
	neverLinked := by.linkedAt.IsZero() && ex.env.cfg.Own && !ex.env.foreign
	if !ended.IsZero() && (ended.Before(until) || neverLinked) {
		if by.endedBy != string(fleet.Stop) { // a peer that stops hands on first what it has accepted
			return h
		}
		until = ended
	}
	// Whether the network was whole, and no peer paused.
	h.firm = !ex.topology.networkHistory().during(msg.publishedAt, until, func(n fleet.Network) bool { return !n.Whole() }) &&
		!slices.ContainsFunc(ex.roster.all(), func(p *place) bool {
			return p.pauses.during(msg.publishedAt, until, func(paused bool) bool { return paused })
		})
	return h
}

// blocked says how a peer stands to a message that it lacks.
func (ex *expectations) blocked(msg *message, p *place, h *holders) standing {
	reach := h.sides[side(ex.topology.network(), p.Number)]
	switch {
	case !h.any && !h.firm && !msg.saved:
		return diedWithPublisher
	case p.unreachable() && ex.env.now.Sub(msg.publishedAt) > ex.env.cfg.Retain:
		return wasUnserved
	case p.unreachable():
		return isUnserved
	case !msg.transient && !ex.env.nodes && ex.expired(msg, p):
		return isExpired
	case p.Paused || !reach && (!h.firm || msg.saved && p.Started.After(msg.publishedAt)):
		return isBlocked
	}
	return isDue
}

// expired reports whether a peer was paused or cut off from a message's publisher for longer than the message is kept.
// A cut lasts until the peers have linked again.
func (ex *expectations) expired(msg *message, p *place) bool {
	paused := func(paused bool) bool { return paused }
	apart := func(n fleet.Network) bool { return side(n, p.Number) != side(n, msg.origin.number) }
	// A message that was published just before may meet what is in its way.
	until := later(msg.publishedAt, ex.lastReturn(msg, p)).Add(handedOn)
	for again := true; again; {
		again = false
		periods := []*period{p.pauses.period(until, paused), ex.topology.networkHistory().period(until, apart), ex.relinking(msg, p, until)}
		if by := ex.roster.known(msg.origin.number); by != nil {
			periods = append(periods, by.pauses.period(until, paused))
		}
		for _, s := range periods {
			if s != nil && s.until.IsZero() {
				until = ex.env.now
			} else if s != nil && s.until.After(until) {
				until, again = s.until, true
			}
		}
	}
	if until.Equal(msg.publishedAt.Add(handedOn)) {
		return false
	}
	tooOld := until.Sub(msg.publishedAt) > time.Duration(float64(ex.env.cfg.Retain)*keptFor)
	return tooOld || ex.messages.bytesPublishedAfter(msg, until) > float64(ex.env.cfg.RetainBytes)*keptFor
}

// neverRead reports whether a message died with its publisher, which alone had it.
func (ex *expectations) neverRead(msg *message) bool {
	if !msg.confirmed || msg.delivered() || msg.saved || msg.refused {
		return false
	}
	h := ex.holders(msg)
	return !h.any && !h.firm
}

// diedUnread is neverRead for a publisher that is known to have ended: one that is out of reach may come back.
func (ex *expectations) diedUnread(msg *message) bool {
	by := ex.roster.publisher(msg)
	return by != nil && by.endedBy != string(silence) && ex.neverRead(msg)
}

// unreported reports whether others have delivered a message that its publisher, which lives, has not told of.
func (ex *expectations) unreported(msg *message) bool {
	by := ex.roster.publisher(msg)
	return ex.env.cfg.Own && !msg.reported && by != nil && by.ended.IsZero()
}

// tally counts how many peers stand to a message in each way.
type tally [standings]int

func (ex *expectations) tally(msg *message) (t tally) {
	ex.eachStanding(msg, func(_ *place, _ *run, what standing) { t[what]++ })
	return t
}

// missing counts the peers that should have the message and lack it.
func (t *tally) missing() int { return t[isDue] + t[isBlocked] + t[isExpired] }

func (t *tally) expired() int { return t[isExpired] + t[wasUnserved] }
func (t *tally) pending() int { return t[isBlocked] + t[isUnserved] }

// unserved counts the peers that lack the message and at which nothing is expected, since they cannot be dialled.
func (t *tally) unserved() int { return t[isUnserved] + t[wasUnserved] }

// overdue reports whether a message is lost to the peers that should have it by now. After a cut or a pause, it has its
// time anew.
func (ex *expectations) overdue(msg *message) bool {
	since := msg.publishedAt
	if n := len(ex.topology.networkHistory()); n > 0 && ex.topology.network().Whole() {
		since = later(since, ex.topology.networkHistory()[n-1].from)
	}
	for _, p := range ex.roster.all() {
		if n := len(p.pauses); n > 0 && !p.Paused {
			since = later(since, p.pauses[n-1].from)
		}
		if msg.saved || ex.env.nodes {
			since = later(since, p.Started)
		}
	}
	return ex.env.now.Sub(since) > lateAfter || !ex.env.nodes && ex.keepers(msg).until.IsZero()
}
