package sim

import (
	"slices"
	"time"

	"hearsay/internal/quantity"
)

// latencies fills in the delivery latencies. Like a scenario, it includes messages that a fault has delayed.
func (f *Figures) latencies(w *World) {
	incomplete := w.judge.Incomplete()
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
