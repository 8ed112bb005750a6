package overlay

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

// linksBetween counts the links from the first group to the second.
func linksBetween(some, others []*node) (count int) {
	for _, n := range some {
		for conn := range n.ups {
			if end := n.ends[conn]; end != nil && slices.Contains(others, end.other.n) {
				count++
			}
		}
	}
	return count
}

// After a power cut, machines can be up before the switch between them is.
func TestPeersThatStartInAPartitionAddLinksToTheOtherSide(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, test := range []struct {
		side  int
		lasts time.Duration
	}{
		{7, 100 * time.Millisecond},
		{7, time.Second},
		{7, 4 * time.Second},
		{maxPassive + 10, 4 * time.Second},
	} {
		t.Run(fmt.Sprint(test), func(t *testing.T) {
			seeds(t, 420/test.side, func(w *world) {
				for range 2 * test.side {
					w.add()
				}
				left := w.nodes[:test.side]
				right := w.nodes[test.side:]
				w.split(left, right)
				w.run(test.lasts)
				w.mend()
				w.run(30 * time.Second)
				if count := linksBetween(left, right); count < 3 {
					w.fatalf("only %d links join the sides", count)
				}
			})
		})
	}
}

// Without multicast, only the dials to the join list show that there is another side. Most of them are given up before they time out.
func TestPeersWithAJoinListThatStartInAPartitionAddLinksToTheOtherSide(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	const side = 7
	for _, lasts := range []time.Duration{1500 * time.Millisecond, 4 * time.Second} {
		t.Run(fmt.Sprint(lasts), func(t *testing.T) {
			seeds(t, 100, func(w *world) {
				w.multicast = false
				for range 2 * side {
					w.addJoin(upTo(2 * side))
				}
				left := w.nodes[:side]
				right := w.nodes[side:]
				w.split(left, right)
				w.run(lasts)
				w.mend()
				w.run(30 * time.Second)
				if count := linksBetween(left, right); count < 3 {
					w.fatalf("only %d links join the sides", count)
				}
			})
		})
	}
}
