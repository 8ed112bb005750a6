package overlay

import (
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// shuffleEvery is the pace at rest. HyParView leaves it open; at two kilobytes each it costs nothing.
	shuffleEvery = 20 * time.Second
	// shuffleMin is the first pause of a peer that lacks links or knows hardly any others. It doubles to shuffleEvery.
	// Where multicast does not pass, this is how the peers behind one join address meet.
	shuffleMin = 250 * time.Millisecond
	// rotateEvery is how often a peer exchanges one outgoing link for another. So the mesh stays mixed, whatever
	// has shaped it. An honest guess, rare enough not to be seen in the traffic.
	rotateEvery = 5 * time.Minute
	// rotateFrom is the least number of links of a peer that can do without one.
	rotateFrom = 3
)

// hungry reports whether we need more candidates.
func (o *Overlay) hungry() bool { return o.out < o.cfg.Links || len(o.peers) < 2*o.cfg.Links+2 }

// shuffle keeps the tables of candidates fresh and mixed, as HyParView does (section 4.4): we send a sample of ours to a
// neighbor, which answers with a sample of its own.
func (o *Overlay) shuffle() {
	wait := shuffleEvery
	if o.hungry() {
		wait = o.shuffleWait
		o.shuffleWait = min(2*wait, shuffleEvery)
	}
	var to *conn
	n := 0
	for _, c := range o.conns {
		if c.state == up && !c.asSender {
			if n++; o.rng.IntN(n) == 0 {
				to = c
			}
		}
	}
	if to != nil {
		o.set(shuffleTimer, o.jitter(wait))
		o.send(to, wire.AppendShuffle(nil, wire.Shuffle{Candidates: o.sample(to)}))
	}
}

// shuffleSoon has us shuffle soon if we need candidates.
func (o *Overlay) shuffleSoon(within time.Duration) {
	if o.shuffleWait = shuffleMin; !o.hungry() {
		within = shuffleEvery
	}
	o.hasten(shuffleTimer, within)
}

func (o *Overlay) onShuffle(c *conn, f *wire.Shuffle) {
	// Our answer comes first: it must not repeat what we have just been told.
	o.send(c, wire.AppendShuffleReply(nil, wire.ShuffleReply{Candidates: o.sample(c)}))
	o.learn(f.Candidates, "shuffle", wire.Context{}, c.remote.Addr())
}

// sample is a random part of our candidates, neighbors included.
func (o *Overlay) sample(to *conn) []wire.Candidate {
	list := o.list(make([]wire.Candidate, 0, usualCandidates), true, to.peer)
	o.rng.Shuffle(len(list), func(i, j int) { list[i], list[j] = list[j], list[i] })
	return slices.Clone(list[:min(len(list), wire.MaxCandidates)]) // so the long list stays on the stack
}

// rotate dials a candidate that has a free slot. When that link comes up, it takes the place of another one.
func (o *Overlay) rotate() {
	o.set(rotateTimer, o.jitter(rotateEvery))
	if o.out < o.cfg.Links || o.degree() < rotateFrom {
		return
	}
	if p := o.choose(); p != nil && !p.dead && p.free > 0 {
		o.dialPeer(p, wire.PurposeLink).swap = true
	}
}
