package plumtree

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"

	"pgregory.net/rapid"
)

// TestAnythingMayHappen plays random faults, then ends them. Safety is checked all the while: in order,
// once, unchanged, nothing broken. Liveness afterwards: whatever any living peer holds or has published
// is delivered to every living peer that was up when it was published, and nothing was given up.
func TestAnythingMayHappen(t *testing.T) {
	rapid.Check(t, func(r *rapid.T) {
		n := newNetwork(r, rapid.Uint64().Draw(r, "seed"))
		n.delay = func() time.Duration {
			return time.Duration(n.rng.Int64N(int64(5 * time.Millisecond)))
		}
		for range rapid.IntRange(2, 7).Draw(r, "peers") {
			n.start(longRetention)
		}
		n.random(2)
		for range rapid.IntRange(1, 60).Draw(r, "steps") {
			n.fault(rapid.IntRange(0, len(faults)-1).Draw(r, "fault"))
		}
		n.mend()
		n.run(20 * time.Second)
		if n.wantAlike() {
			n.run(maxWait)
			n.wantAllHeld()
		}
	})
}

// longRetention outlasts the wait for a missing message, so that those behind it are still kept when the wait ends.
func longRetention(c *Config) { c.Retain = 2 * maxWait }

var faults = []string{"publish", "publish", "publish", "burst", "run", "run", "start", "cut", "join", "kill", "pause", "resume", "hold", "let go", "split", "slow", "bridge"}

func (n *network) fault(i int) {
	live := n.live()
	if len(live) == 0 {
		n.start(longRetention)
		return
	}
	p, q := live[n.rng.IntN(len(live))], live[n.rng.IntN(len(live))]
	switch faults[i] {
	case "publish":
		p.say(1)
	case "burst":
		p.say(1 + n.rng.IntN(800))
	case "run":
		n.run(time.Duration(n.rng.Int64N(int64(300 * time.Millisecond))))
	case "start":
		if len(n.peers) < 12 {
			s := n.start(longRetention)
			for range 1 + n.rng.IntN(2) {
				if l := live[n.rng.IntN(len(live))]; !n.linked(s, l) {
					n.join(s, l)
				}
			}
		}
	case "cut":
		if len(p.cables) > 0 {
			n.cut(p, p.cables[n.rng.IntN(len(p.cables))].to.from)
		}
	case "join":
		if p != q && !n.linked(p, q) {
			n.join(p, q)
		}
	case "kill":
		if len(live) > 2 {
			n.kill(p)
		}
	case "pause":
		p.paused = true
	case "resume":
		p.paused = false
	case "hold":
		if len(p.cables) > 0 {
			p.cables[n.rng.IntN(len(p.cables))].hold = true
		}
	case "let go":
		for _, c := range p.cables {
			c.hold = false
		}
	case "split":
		n.split(live[:len(live)/2], live[len(live)/2:])
	case "bridge": // a newcomer is all that joins two halves
		if k := len(live) / 2; k > 0 && len(n.peers) < 12 {
			n.split(live[:k], live[k:])
			p.say(2)
			n.run(20 * time.Millisecond)
			s := n.start(longRetention)
			n.join(s, live[0])
			n.run(time.Duration(n.rng.IntN(2)) * 10 * time.Millisecond)
			n.join(s, live[k])
		}
	case "slow":
		if len(p.cables) > 0 {
			p.cables[n.rng.IntN(len(p.cables))].mark = 2000
		}
	}
}

// split cuts all links between two halves.
func (n *network) split(a, b []*peer) {
	for _, p := range a {
		for _, q := range b {
			if n.linked(p, q) {
				n.cut(p, q)
			}
		}
	}
}

// say publishes up to k messages, as far as they are taken.
func (p *peer) say(k int) {
	for i := range k {
		text := fmt.Sprint("text ", i)
		seq := p.tree.Next()
		if p.tree.Publish(p.net.now, []byte(text), wire.Context{}) != nil {
			return
		}
		id := wire.MessageID(p.origin, seq)
		p.when[id], p.texts[id] = p.net.now, text
		if i%16 == 0 {
			p.perform()
		}
	}
	p.perform()
}

func (n *network) live() (list []*peer) {
	for _, p := range n.peers {
		if !p.dead {
			list = append(list, p)
		}
	}
	return list
}

// mend ends all faults and connects the living.
func (n *network) mend() {
	live := n.live()
	for _, p := range live {
		p.paused = false
		for _, c := range p.cables {
			c.hold, c.mark = false, 0
			if c.full {
				c.full = false
				p.tree.Full(n.now, c.conn, false)
			}
		}
	}
	for i, p := range live[1:] {
		if q := live[n.rng.IntN(i+1)]; !n.linked(p, q) {
			n.join(p, q)
		}
	}
}

// wantAlike checks that the living have what they are owed, as far as it is to be had. It reports whether some still wait
// for a message that has died with its holders.
func (n *network) wantAlike() (waiting bool) {
	for _, o := range n.peers {
		for _, p := range n.live() {
			if p == o {
				continue
			}
			lost := n.lost(o, p, p.started)
			for id := range o.texts {
				at := o.when[id]
				if _, seq, _ := wire.ParseMessageID(id); p.started.After(at) || p.has(o, seq) {
					continue
				} else if seq >= lost {
					waiting = waiting || n.holds(o, seq)
				} else {
					n.t.Fatalf("%s, up since %v, lacks %d of %s, said at %v\n%s", p.name, p.started.Sub(time.Unix(1e9, 0)), seq, o.name, at.Sub(time.Unix(1e9, 0)), n.table(o))
				}
			}
		}
	}
	for _, f := range n.frames {
		if !bytes.Equal(f[0], f[1]) {
			n.t.Fatalf("%q was written over: %q", f[1], f[0])
		}
	}
	for _, p := range n.live() {
		if s := p.tree.Stats(); s.Lost > 0 {
			n.t.Fatalf("%s gave up messages: %+v", p.name, s)
		}
	}
	return waiting
}

// wantAllHeld checks that the living have all that they are owed and one of them holds, whatever has died before it.
func (n *network) wantAllHeld() {
	for _, o := range n.peers {
		for id, at := range o.when {
			origin, seq, _ := wire.ParseMessageID(id)
			if origin != o.origin || !n.holds(o, seq) {
				continue
			}
			for _, p := range n.live() {
				if p != o && !p.started.After(at) && !p.has(o, seq) {
					n.t.Fatalf("%s still lacks %d of %s\n%s", p.name, seq, o.name, n.table(o))
				}
			}
		}
	}
}

// holds reports whether a living peer has a message of o.
func (n *network) holds(o *peer, seq uint64) bool {
	return slices.ContainsFunc(n.live(), func(p *peer) bool {
		x := p.tree.byName[o.origin]
		return x != nil && x.Hole(seq).High == 0 && seq <= x.Upto
	})
}

// lost is the number of the first message of o that no living peer has, and for which p waits. Later ones wait with it.
//
// A peer waits for what was published since it started. It knows a message's age from its neighbors, without the time that
// their frames were under way. So it may take a message from just before its start for a later one, and must then count it as
// missing.
func (n *network) lost(o, p *peer, since time.Time) uint64 {
	first := uint64(math.MaxUint64)
	x := p.tree.byName[o.origin]
	for id := range o.texts {
		_, seq, _ := wire.ParseMessageID(id)
		countsAsMissing := x != nil && x.Owed() > 0 && x.Hole(seq).Awaited && x.Hole(seq).At >= 0
		if seq < first && (!o.when[id].Before(since) || countsAsMissing) && !n.holds(o, seq) {
			first = seq
		}
	}
	return first
}
