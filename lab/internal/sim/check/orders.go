package check

import (
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/lab/internal/sim"
)

// This file adds orders to schedules: senders that retry with message ids, and consumers that acknowledge messages. The
// checks are in package sim.

const (
	// maxOrders limits the orders of one step. It is far below the number of ids that a peer remembers.
	maxOrders  = 100
	orderBytes = 48
)

// orders adds Order steps, whose senders retry with deduplication ids, just before faults that hit the sender's peer.
// It also adds consumers for those messages. It uses its own random number generator.
func (m *maker) orders() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x6f72646572))
	percent := 5
	if len(m.Data) > 0 {
		percent = 60
	}
	// An order may be saved to disk but unpublished at a crash. The checker of retained values cannot handle that.
	if !m.chance(percent) || m.keepsValues() {
		return
	}
	for _, fault := range m.Steps {
		if !slices.Contains([]Verb{Blackout, Crash, Restart, Unfill}, fault.Verb) {
			continue
		}
		count := m.number(2, 12)
		every := one(m, time.Millisecond, 3*time.Millisecond, 40*time.Millisecond)
		at := max(0, fault.At-time.Duration(count)*every-one(m, 0, 0, 300*time.Millisecond))
		m.add(Step{At: at, Verb: Order, Peers: []int{one(m, fault.Peers...)}, Count: count, Every: every, Copies: one(m, 1, 2, 2, 3)})
		if m.Limits == 0 { // With reduced limits, a consumer's saved position may overflow, which allows duplicates.
			m.add(Step{At: at, Verb: Consume, Peers: m.some(1), Count: 8, Every: 2 * every})
		}
	}
}

// order sends message i of a step, and schedules the next message. Of every four messages, two are orders with an id,
// and one is an order without an id. The fourth is a plain message, which consumers skip.
func (p *play) order(h *sim.Host, i int, s *Step) {
	if i == s.Count || p.over {
		return
	}
	p.orders++
	if text := sim.Text(orderBytes, "order %d;", p.orders); i%4 == 3 {
		_, _ = h.Publish(text) // The error can be ignored: the checker expects no delivery of a message that the peer refuses.
	} else {
		h.Order(text, i%2 == 0, s.Copies)
	}
	p.w.After(s.Every, func() { p.order(h, i+1, s) })
}
