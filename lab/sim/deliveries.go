package sim

import (
	"slices"
	"time"

	"hearsay/lab/quantity"
)

// Deliveries counts the deliveries to all living peers according to the simulator's ledger. Call it when the network is
// not partitioned, because a message that a partition still delays counts as lost.
func (w *World) Deliveries() quantity.Deliveries {
	d := quantity.Deliveries{Made: w.Ledger.Delivered, Expired: w.GivenUp()}
	d.Lost, _ = w.Missing(0)
	w.judge.lacking(func(h *Host, m *Message) {
		switch {
		case !h.firewalled: // Missing and GivenUp have counted this delivery.
		case w.Now()-m.At > w.cfg.Retain:
			d.Expired++
		default:
			d.Pending++
		}
	})
	return d
}

// lacking calls do for each living peer and each message that the peer lacks. It skips messages from before the peer's
// start, and messages that were lost with their publisher.
func (j *worldJudge) lacking(do func(*Host, *Message)) {
	for k, s := range j.w.Ledger.Speakers {
		for _, h := range j.w.hosts {
			if !h.alive || h == s.Host && h.run == s.Run {
				continue
			}
			var r hearing
			if k < len(h.judge.heard) {
				r = h.judge.heard[k]
			}
			rest := gap{r.last + 1, uint64(len(s.Messages))}
			for _, g := range append(slices.Clip(r.gaps), rest) {
				for seq := g.first; seq <= g.last; seq++ {
					m := &s.Messages[seq-1]
					died := s.End >= 0 && m.Heard == 0
					if !died && j.ages.afterStart(h, m.At) {
						do(h, m)
					}
				}
			}
		}
	}
}

// latencies fills in the delivery latencies. Like a scenario, it includes messages that a fault has delayed.
func (f *Figures) latencies(w *World) {
	incomplete := map[*Message]bool{}
	w.judge.lacking(func(h *Host, m *Message) {
		if !h.firewalled {
			incomplete[m] = true
		}
	})
	slowest := time.Duration(-1)
	var complete []time.Duration
	for _, s := range w.Ledger.Speakers {
		for i := range s.Messages {
			m := &s.Messages[i]
			if m.Heard == 0 {
				continue
			}
			took := max(0, m.Last-m.At)
			slowest = max(slowest, took)
			if !incomplete[m] {
				complete = append(complete, took)
			}
		}
	}
	f.LatencyMax = quantity.MS(slowest)
	f.LatencyP50 = -1
	f.LatencyP95 = -1
	if len(complete) > 0 {
		slices.Sort(complete)
		f.LatencyP50 = quantity.MS(quantity.Rank(complete, 0.5))
		f.LatencyP95 = quantity.MS(quantity.Rank(complete, 0.95))
	}
}
