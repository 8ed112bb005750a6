package check

import (
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/lab/sim"
)

// Orders in schedules: senders that retry with ids, and readers that confirm. Package sim has the judges.

const (
	// maxOrders bounds the orders of one step, far below the ids that a peer remembers.
	maxOrders  = 100
	orderBytes = 48
)

// orders adds orders up to the moment at which a peer ends, and consumers for them. It has a source of chance of its own.
func (m *maker) orders() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x6f72646572))
	percent := 5
	if len(m.Data) > 0 {
		percent = 60
	}
	if !m.chance(percent) || m.keepsValues() { // the judge of values knows none that only a disk had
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
		if m.Limits == 0 { // a full position may repeat messages
			m.add(Step{At: at, Verb: Consume, Peers: m.some(1), Count: 8, Every: 2 * every})
		}
	}
}

// order sends message i of a step, and sees to the next. Of four, two have an id, and one is no order, which consumers pass over.
func (p *play) order(h *sim.Host, i int, s *Step) {
	if i == s.Count || p.over {
		return
	}
	p.orders++
	if text := sim.Text(orderBytes, "order %d;", p.orders); i%4 == 3 {
		_, _ = h.Publish(text) // what a peer refuses was never accepted
	} else {
		h.Order(text, i%2 == 0, s.Copies)
	}
	p.w.After(s.Every, func() { p.order(h, i+1, s) })
}
