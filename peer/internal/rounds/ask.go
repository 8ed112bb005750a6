package rounds

import (
	"bytes"
	"slices"
	"time"

	"hearsay/peer/internal/values"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// A peer that hears another digest than its own asks that neighbor for a round, one neighbor at a time. So does one that is not
// complete and hears of a complete neighbor. Each of two neighbors asks for itself, so values flow one way in a round.

const (
	// patience is how long a neighbor may send nothing before another is asked too. It is also how long a value waits for its
	// message while none of that publisher comes.
	patience = 10 * time.Second
	// askAfter is how long a complete peer waits before it asks. Most differences are messages that are still under way.
	askAfter = 100 * time.Millisecond
	// releaseEvery is how often the values that wait for their messages are looked at.
	releaseEvery = 50 * time.Millisecond
	// maxHeldBytes bounds those values. Further ones overtake their messages.
	maxHeldBytes = 32 << 20
)

// asker is the state of the rounds that this peer has asked for.
type asker struct {
	held      []heldValue
	heldBytes int
	releaseAt time.Duration
}

// askLink is what the asker knows of one neighbor.
type askLink struct {
	wanted   bool          // its table differed from ours
	wantedAt time.Duration // it is not asked before
	synced   bool          // we have had its digest, or a whole round from it
	demanded bool          // it is asked at once, whatever its digest was

	open     bool          // a round is under way
	askedAt  time.Duration // when that began
	heardAt  time.Duration // when that last made progress
	dropped  uint64        // how many values the table had dropped when it began
	answered bool          // its last slice has come, and some values may still wait
	complete bool          // that said that the neighbor's table was complete
}

// heldValue is a value of a round whose own message is on its way.
type heldValue struct {
	values.Arrival
	heldAt time.Duration
}

// compare is called when a neighbor has told its digest.
func (r *Rounds) compare(l *link) {
	a := &l.ask
	if r.equal(l) || a.wanted {
		return
	}
	a.wanted = true
	switch {
	case r.completion.overflowed && a.synced:
		a.wantedAt = r.now + overflowedEvery
	case r.completion.complete:
		a.wantedAt = r.now + askAfter
	default:
		a.wantedAt = r.now
	}
}

// equal reports whether a neighbor has last told our digest. That is as good as a round in both directions.
func (r *Rounds) equal(l *link) bool {
	if l.heard.digest != r.table.Digest() {
		return false
	}
	l.ask.wanted = false
	l.ask.synced = true
	l.covered = true
	r.completion.overflowed = false
	if l.heard.distance == 0 {
		r.completion.onSource()
	}
	return true
}

// askNext asks a neighbor whose table differs, unless a round is making progress.
func (r *Rounds) askNext() {
	busy := false
	for _, l := range r.links {
		a := &l.ask
		if a.wanted {
			r.equal(l)
		}
		busy = busy || a.open && !r.reached(a.heardAt+patience)
	}
	if busy || planted.On(planted.NeverAsk) {
		return
	}
	for _, l := range r.links {
		a := &l.ask
		if !l.capable || a.open || a.answered {
			continue
		}
		if !a.demanded && (!a.wanted || !r.mayAsk(l) || !r.reached(a.wantedAt)) {
			continue
		}
		*a = askLink{synced: a.synced, open: true, askedAt: r.now, heardAt: r.now, dropped: r.table.Stats().Dropped}
		sums := r.table.Sums()
		r.sends = append(r.sends, Send{l.conn, wire.AppendSums(nil, &sums)})
		r.stats.Rounds++
		r.reached(r.now + patience)
		return
	}
}

// mayAsk reports whether a round with a neighbor is worth its bytes. A peer that has a complete table in reach waits for that.
func (r *Rounds) mayAsk(l *link) bool {
	c := &r.completion
	if c.complete && l.heard.distance > 0 && len(l.serve.topics) > 0 {
		return false // it is loading from us, and would send back all that it has got
	}
	return c.complete || c.distance == unreachable || l.heard.distance == 0
}

func (r *Rounds) onValue(l *link, v *wire.Round) {
	l.ask.heardAt = r.now
	r.stats.Received++
	a := values.Arrival{Head: &v.Head, Text: v.Text, Published: r.now, Context: v.Context, Hops: 1, Unlogged: true}
	source := &v.Head.Of
	coming := r.broadcast.Expects(source.Origin, source.Seq, longAgo) && !planted.On(planted.OvertakeLog)
	if !coming || r.asker.heldBytes > maxHeldBytes {
		r.offer(&a)
		return
	}
	head := v.Head
	a.Head = &head
	a.Text = bytes.Clone(v.Text)
	r.asker.held = append(r.asker.held, heldValue{a, r.now})
	r.asker.heldBytes += heldSize(&a)
}

// heldSize is about what a value takes while it waits.
func heldSize(a *values.Arrival) int {
	size, _ := a.Head.Check() // the decoder has checked it
	return size + len(a.Text) + wire.KeptRoom
}

func (r *Rounds) offer(a *values.Arrival) {
	before := r.table.Digest()
	r.table.Offer(r.now, a)
	if r.table.Digest() != before {
		r.relay()
	}
}

func (r *Rounds) onSynced(l *link, how wire.Synced) {
	a := &l.ask
	a.heardAt = r.now
	if how == wire.SyncedSome {
		if planted.On(planted.CompleteTooEarly) {
			r.completion.onSource()
		}
		r.sends = append(r.sends, Send{l.conn, wire.AppendSums(nil, nil)})
		return
	}
	a.open = false
	a.answered = true
	a.complete = how == wire.SyncedComplete && !l.visitor
}

// release offers the values whose messages have come or were given up. When none waits, the rounds that were answered end.
func (r *Rounds) release() {
	k := &r.asker
	if len(k.held) > 0 && r.now >= k.releaseAt {
		k.releaseAt = r.now + releaseEvery
		k.held = slices.DeleteFunc(k.held, r.offerUnlessExpected)
	}
	if len(k.held) > 0 {
		r.reached(k.releaseAt)
		return
	}
	k.held = nil
	for _, l := range r.links {
		if l.ask.answered {
			r.endRound(l)
		}
	}
}

func (r *Rounds) offerUnlessExpected(v heldValue) (offered bool) {
	since := r.now - patience
	if v.heldAt > since {
		since = longAgo
	}
	if r.broadcast.Expects(v.Head.Of.Origin, v.Head.Of.Seq, since) {
		return false
	}
	r.asker.heldBytes -= heldSize(&v.Arrival)
	r.offer(&v.Arrival)
	return true
}

func (r *Rounds) endRound(l *link) {
	a := &l.ask
	a.answered = false
	a.synced = true
	l.levelAsOf = a.askedAt
	switch {
	case r.table.Stats().Dropped > a.dropped:
		a.wanted = true
		a.wantedAt = r.now + overflowedEvery
	case a.complete:
		r.completion.onSource()
	default:
		r.completion.overflowed = false
	}
}
