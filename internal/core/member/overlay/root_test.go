package overlay

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// Our link to the root breaks, and the root lives. Neighbor o has another way to it; b has none but us.
func TestLostLinkToLivingRoot(t *testing.T) {
	c := newTalk(t, slots(2, 4))
	c.full = true
	c.dials('a', 1, rooted('a', 1))
	b, o := c.serves('b'), c.serves('o')
	root := func(seq uint64, hops int) []byte {
		return wire.AppendRoot(nil, wire.Root{ID: id('a'), Seq: seq, Hops: hops})
	}
	c.says(1, root(2, 0))
	c.says(o, root(2, 1))
	c.says(b, root(2, 2))
	c.closed(1, wire.ReasonReset)
	c.alive(time.Second, b, o) // it may have become the root
	if c.o.root.way != o {
		t.Errorf("our way is %d, not %d, which leads to the root: %q", c.o.root.way, o, c.said)
	}
}

// A root that has stopped stays gone for its neighbors, though its last beacon comes by another way, or it was the last but
// one whom they saw.
func TestStoppedRootStaysGone(t *testing.T) {
	c := newTalk(t, slots(2, 4))
	c.dials('a', 1, rooted('b', 5))
	b, o := c.serves('b'), c.serves('o')
	beacon := func(on wire.Conn, root byte, seq uint64) {
		c.says(on, wire.AppendRoot(nil, wire.Root{ID: id(root), Seq: seq, Hops: 1}))
	}
	beacon(o, 'b', 6)
	beacon(o, 'a', 1)
	for _, stops := range []struct {
		conn wire.Conn
		root byte
		last uint64
	}{{b, 'b', 7}, {1, 'a', 2}} {
		c.says(stops.conn, wire.AppendClose(nil, wire.Close{Reason: wire.ReasonGoodbye}))
		beacon(o, stops.root, stops.last)
	}
	if root := c.o.root.id; root == id('a') || root == id('b') {
		t.Errorf("we follow %s, which has stopped", name(root))
	}
}
