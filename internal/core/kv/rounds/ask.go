package rounds

import (
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// A peer requests a round from a neighbor whose digest differs from its own. A peer with an incomplete table also requests one
// from a complete neighbor. A peer asks one neighbor at a time. Values flow only toward the requesting peer, so each of two
// neighbors must request its own round.

const (
	// progressTimeout is how long a round may make no progress before the peer also asks another neighbor.
	//
	// The same timeout applies to an early value. Readers stop waiting for the message that set it if
	// no message of that publisher has arrived for this long.
	progressTimeout = 10 * time.Second
	// askAfter is how long a peer with a complete table waits before it requests a round. Most differences are only messages
	// that are still in flight.
	askAfter = 100 * time.Millisecond
)

// askLink is this peer's state for requesting rounds from one neighbor.
type askLink struct {
	wanted   bool          // the neighbor's table differed from this peer's, so a round is needed
	wantedAt time.Duration // the earliest time at which to request the round
	synced   bool          // the neighbor's digest has matched this peer's, or a round with the neighbor has finished
	demanded bool          // request a round immediately, even if the digests are equal

	open       bool          // a round is in progress
	askedAt    time.Duration // when the round started
	progressAt time.Duration // when the round last made progress
	dropped    uint64        // how many values the table had dropped when the round started
	gained     bool          // the round has brought a value that this peer lacked
	nextEarly  bool          // the next value is early at the neighbor
}

// compare schedules a round if a neighbor's digest differs from this peer's. It is called when the neighbor reports its digest.
func (r *Rounds) compare(l *link) {
	a := &l.ask
	if r.markSyncedIfEqual(l) || a.wanted {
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

// markSyncedIfEqual reports whether the neighbor's last reported digest matches this peer's. If so, it updates the state as if a
// round had finished in both directions.
func (r *Rounds) markSyncedIfEqual(l *link) bool {
	if l.received.digest != r.table.Digest() {
		return false
	}
	l.ask.wanted = false
	l.ask.synced = true
	l.covered = true
	r.completion.overflowed = false
	if l.received.distance == 0 {
		r.completion.onSource()
	}
	return true
}

// askNext requests a round from a neighbor whose table differs, unless another round is making progress.
func (r *Rounds) askNext() {
	busy := false
	for _, l := range r.links {
		a := &l.ask
		if a.wanted {
			r.markSyncedIfEqual(l)
		}
		busy = busy || a.open && !r.reached(a.progressAt+progressTimeout)
	}
	if busy || planted.On(planted.NeverAsk) {
		return
	}
	for _, l := range r.links {
		a := &l.ask
		if !l.capable || a.open {
			continue
		}
		if !a.demanded && (!a.wanted || !r.mayAsk(l) || !r.reached(a.wantedAt)) {
			continue
		}
		*a = askLink{synced: a.synced, open: true, askedAt: r.now, progressAt: r.now, dropped: r.table.Stats().Dropped}
		sums := r.table.Sums()
		r.sends = append(r.sends, Send{l.conn, wire.AppendSums(nil, &sums)})
		r.stats.Rounds++
		r.reached(r.now + progressTimeout)
		return
	}
}

// mayAsk reports whether an anti-entropy round with the neighbor is worth its traffic. Suppose that this peer is still loading
// values, and some reachable peer has them all. Then this peer asks only a neighbor that has them all.
func (r *Rounds) mayAsk(l *link) bool {
	c := &r.completion
	if c.complete && l.received.distance > 0 && len(l.serve.topics) > 0 {
		return false // the neighbor is still loading from this peer, and would send back what it has received
	}
	return c.complete || c.distance == unreachable || l.received.distance == 0
}

func (r *Rounds) onValue(l *link, v *wire.Round) {
	l.ask.progressAt = r.now
	r.stats.Received++
	a := values.Arrival{Head: &v.Head, Text: v.Text, Published: r.now, Context: v.Context, Hops: 1, Unlogged: true}
	relayed := l.ask.nextEarly
	l.ask.nextEarly = false
	before := r.table.Digest()
	entered := r.table.Offer(r.now, &a)
	if r.table.Digest() == before {
		return
	}
	l.ask.gained = true
	r.relay()
	if entered != nil {
		r.markIfEarly(entered, relayed)
	}
}

func (r *Rounds) onSynced(l *link, how wire.Synced) {
	a := &l.ask
	a.progressAt = r.now
	if how == wire.SyncedSome {
		if planted.On(planted.CompleteTooEarly) {
			r.completion.onSource()
		}
		r.sends = append(r.sends, Send{l.conn, wire.AppendSums(nil, nil)})
		return
	}
	a.open = false
	a.synced = true
	l.syncedAsOf = a.askedAt
	switch {
	case r.table.Stats().Dropped > a.dropped:
		a.wanted = true
		a.wantedAt = r.now + overflowedEvery
	case how == wire.SyncedComplete && !l.visitor:
		r.completion.onSource()
	default:
		r.completion.overflowed = false
	}
}
