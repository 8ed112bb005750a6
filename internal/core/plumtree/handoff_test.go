package plumtree

import (
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// stop does what package mesh does for a peer that stops, and returns how long that takes.
func (n *network) stop(p *peer) time.Duration {
	began := n.now
	p.tree.Leaving(n.now)
	p.perform()
	answers := map[wire.Conn]time.Time{}
	ping := func() {
		for c := p.tree.Unasked(); c != 0; c = p.tree.Unasked() {
			p.tree.Asked(c)
			for _, x := range p.cables {
				if x.conn == c {
					at := n.now.Add(x.delay)
					if k := len(x.flight); k > 0 {
						at = later(at, x.flight[k-1].at)
					}
					answers[c] = at.Add(x.to.delay)
				}
			}
		}
	}
	was := n.stepped
	n.stepped = func() { ping(); was() }
	for ping(); !p.tree.HandedOn() && n.now.Sub(began) < 2*time.Second; {
		n.run(time.Millisecond)
		for c, at := range answers {
			if !at.After(n.now) {
				p.tree.Answered(c, true)
				delete(answers, c)
			}
		}
	}
	n.stepped = was
	n.kill(p)
	return n.now.Sub(began)
}

// A peer that holds its neighbor's messages as history stops at once, also after the link was made anew.
func TestStopIsQuick(t *testing.T) {
	n := newNetwork(t, 1)
	a := n.start()
	a.publish("x")
	n.run(time.Second)
	b := n.start()
	n.join(a, b)
	n.run(time.Second)
	n.cut(a, b)
	n.join(a, b)
	n.run(10 * time.Second)
	if d := n.stop(b); d > 10*time.Millisecond {
		t.Errorf("the stop took %v", d)
	}
}

// The only link is made anew while the history is being copied, and the old peer stops.
func TestStopAfterANewLink(t *testing.T) {
	n := newNetwork(t, 1)
	a := n.start()
	for range 5000 {
		a.publish(strings.Repeat("x", 1000))
	}
	n.run(time.Second)
	b := n.start()
	n.join(a, b)
	a.publish("live")
	n.run(25 * time.Millisecond)
	n.cut(a, b)
	n.join(a, b)
	n.run(time.Millisecond)
	took := n.stop(a)
	if got := b.tree.Stats().Retained; got < 5001 {
		t.Errorf("the stop took %v, and %d of 5001 are left", took, got)
	}
}

// Peers are replaced one after the other while all publish. Each stops some milliseconds after a new one has its links.
func TestRollingReplacement(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	slow, lossy := 0, 0
	const runs = 100
	for seed := range uint64(runs) {
		n := newNetwork(t, seed)
		n.delay = func() time.Duration { return time.Duration(50+n.rng.IntN(500)) * time.Microsecond }
		live := []*peer{n.start(), n.start()}
		n.join(live[0], live[1])
		total := uint64(500)
		for range total {
			live[0].publish(strings.Repeat("x", 1000))
		}
		n.run(time.Second)
		long := false
		for range 4 {
			p := n.start()
			for _, q := range live {
				n.join(p, q)
				for _, x := range live {
					if n.rng.IntN(2) == 0 && x.try("live") == nil {
						total++
					}
				}
				n.run(time.Duration(1000+n.rng.IntN(8000)) * time.Microsecond)
			}
			live = append(live, p)
			long = n.stop(live[0]) >= 2*time.Second || long
			live = live[1:]
		}
		n.run(30 * time.Second)
		if long {
			slow++
		}
		if got := live[0].tree.Stats().Retained; got < total {
			if lossy++; lossy < 4 {
				t.Logf("seed %d: %d of %d", seed, got, total)
			}
		}
	}
	if slow+lossy > 0 {
		t.Errorf("of %d runs, %d have a stop of two seconds, %d lose messages", runs, slow, lossy)
	}
}

// A peer that stops stays until a newcomer has the history, from whichever neighbor.
func TestLeavingWaitsForHistory(t *testing.T) {
	c := newTalk(t, 0)
	c.publish("only here")
	c.wait(time.Second)
	c.up(1, 0)
	c.say(1, "IHAVE")
	c.tree.Leaving(c.now)
	c.hear()
	c.tree.Asked(c.tree.Unasked())
	if c.tree.Answered(1, true); c.tree.HandedOn() {
		t.Error("it goes before the newcomer has anything")
	}
	if c.bytes(1, wire.AppendDone(nil, true)); !c.tree.HandedOn() {
		t.Error("it stays though the newcomer has all")
	}
}
