package sim

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/internal/testkit"
)

// The rules for a flood on a shared processor, for each million deliveries. A mesh that blames its lines changes parents and
// closes links, and that shows in these counts long before a message is lost.
const (
	floodDuplicates = 50_000
	floodGrafts     = 1_000
	floodClosed     = 0
)

// floodCounts are those of all peers together.
type floodCounts struct{ delivered, lost, duplicates, grafts, closed, leaves uint64 }

func countFlood(w *World) (sum floodCounts) {
	for _, h := range w.hosts {
		s := h.Status()
		sum.delivered += s.Tree.Delivered
		sum.lost += s.Tree.Lost
		sum.duplicates += s.Tree.Duplicates
		sum.grafts += s.Tree.Grafts
		sum.closed += s.Overlay.ClosedOurs[wire.ReasonSlow] + s.Overlay.ClosedOurs[wire.ReasonTimeout]
		sum.leaves += s.Overlay.Limits["narrow-line"]
	}
	return sum
}

// publishAll has a peer publish so many messages of a size, as fast as it is allowed to.
func publishAll(t *testing.T, h *Host, size, left int) {
	for ; left > 0; left-- {
		if _, err := h.Publish(make([]byte, size)); errors.Is(err, plumtree.ErrBusy) {
			h.w.After(time.Millisecond, func() { publishAll(t, h, size, left) })
			return
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

// The processor is so slow that queues last for seconds, and every ping is late.
func TestAFloodOnASharedProcessorChangesNothing(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	const messages = 6000
	for _, c := range []struct{ peers, publishers int }{{6, 1}, {6, 6}, {16, 1}, {16, 16}, {50, 1}, {50, 50}} {
		t.Run(fmt.Sprintf("peers=%d,publishers=%d", c.peers, c.publishers), func(t *testing.T) {
			w := New(Config{Seed: 1, RetainBytes: 64 << 20})
			for range c.peers {
				w.Add(Options{}).Start()
			}
			w.Run(6 * time.Second)
			w.ShareProcessor(quantity.Bytes(c.peers) << 20)
			for _, h := range w.hosts[:c.publishers] {
				publishAll(t, h, 1000, messages/c.publishers)
			}
			if !w.Demand(time.Minute, time.Second, nil, w.Undelivered) {
				t.Fatal(w.Failed())
			}
			got := countFlood(w)
			t.Logf("%+v at %v", got, w.Now())
			if got.lost > 0 || got.leaves > 0 {
				t.Errorf("%d messages are lost, and %d peers have taken their line for full", got.lost, got.leaves)
			}
			for _, rule := range []struct {
				name        string
				count, most uint64
			}{{"duplicates", got.duplicates, floodDuplicates}, {"grafts", got.grafts, floodGrafts}, {"closed links", got.closed, floodClosed}} {
				if rate := rule.count * 1_000_000 / got.delivered; rate > rule.most {
					t.Errorf("%d %s for a million deliveries, and there may be %d", rate, rule.name, rule.most)
				}
			}
		})
	}
}
