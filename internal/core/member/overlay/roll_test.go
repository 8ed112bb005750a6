package overlay

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// After a rolling restart no peer follows a root that has stopped. The ways to such a root form a cycle, in which each
// message comes twice.
func TestRollingRestartLeavesOneTree(t *testing.T) {
	for _, down := range []time.Duration{5 * time.Millisecond, 3 * time.Second} {
		t.Run(down.String(), func(t *testing.T) {
			seeds(t, 40, func(w *world) { w.roll(down) })
		})
	}
}

// A root that has given way to ours sends no beacons. If we went back to it, it would not know, and stay with the dead one.
func TestFormerRootIsNoFallback(t *testing.T) {
	c := newTalk(t, slots(2, 4))
	c.dials('a', 1, rooted('b', 5))
	o := c.serves('o')
	c.says(o, wire.AppendRoot(nil, wire.Root{ID: id('b'), Seq: 6, Hops: 1}))
	c.alive(100*time.Millisecond, 1, o)
	c.says(1, wire.AppendRoot(nil, wire.Root{ID: id('a'), Seq: 1}))
	c.closed(1, wire.ReasonReset)
	if c.o.root.id == id('b') {
		t.Error("we follow b, which has sent no beacon since a became the root")
	}
}

// roll restarts six peers one after the other, and wants one tree from a second later on.
func (w *world) roll(down time.Duration) {
	w.mesh(6)
	for _, n := range w.nodes {
		n.call(func() { n.o.Leave(w.now) })
		n.kill(false)
		w.run(down)
		n.start()
		w.until(time.Minute, func() bool { return len(n.ups) >= 2 })
		w.run(time.Duration(w.rng.Int64N(int64(20 * time.Millisecond))))
	}
	w.run(time.Second)
	for range 10 {
		if flaw := w.treeFlaw(); flaw != "" {
			w.fatalf("%s", flaw)
		}
		w.run(200 * time.Millisecond)
	}
}

// treeFlaw says why the ways of the peers are not one tree toward the lowest ID, or nothing.
func (w *world) treeFlaw() string {
	all := w.living()
	root := slices.MinFunc(all, func(a, b *node) int { return strings.Compare(string(a.id()), string(b.id())) })
	for _, n := range all {
		if n.o.root.id != root.id() {
			return fmt.Sprintf("%v follows %q, and not %v", n, n.o.root.id.Short(), root)
		}
		at := n
		for range all {
			if way := at.ends[at.o.root.way]; at != root && way != nil {
				at = way.other.n
			}
		}
		if at != root {
			return fmt.Sprintf("the way of %v does not lead to %v", n, root)
		}
	}
	return ""
}
