package judge

import (
	"slices"

	"hearsay/internal/quantity"
)

// Deliveries counts the deliveries to all living peers according to the simulator's ledger. Call it when the network is
// not partitioned, because a message that a partition still delays counts as lost.
func (w *World) Deliveries() quantity.Deliveries {
	d := quantity.Deliveries{Made: w.Ledger.Delivered, Expired: w.GivenUp()}
	d.Lost, _ = w.Missing(0)
	w.lacking(func(h *Host, m *Message) {
		switch {
		case !h.firewalled: // Missing and GivenUp have counted this delivery.
		case w.now-m.At > w.cfg.Retain:
			d.Expired++
		default:
			d.Pending++
		}
	})
	return d
}

// Incomplete returns the messages that some living peer lacks. It ignores the peers that cannot be dialled.
func (w *World) Incomplete() map[*Message]bool {
	incomplete := map[*Message]bool{}
	w.lacking(func(h *Host, m *Message) {
		if !h.firewalled {
			incomplete[m] = true
		}
	})
	return incomplete
}

// lacking calls do for each living peer and each message that the peer lacks. It skips messages from before the peer's
// start, and messages that were lost with their publisher.
func (w *World) lacking(do func(*Host, *Message)) {
	for k, s := range w.Ledger.Speakers {
		for _, h := range w.hosts {
			if !h.alive || h == s.Host && h.run == s.Run {
				continue
			}
			var r hearing
			if k < len(h.heard) {
				r = h.heard[k]
			}
			rest := gap{r.last + 1, uint64(len(s.Messages))}
			for _, g := range append(slices.Clip(r.gaps), rest) {
				for seq := g.first; seq <= g.last; seq++ {
					m := &s.Messages[seq-1]
					died := s.End >= 0 && m.Heard == 0
					if !died && w.ages.afterStart(h, m.At) {
						do(h, m)
					}
				}
			}
		}
	}
}
