package sim

import (
	"slices"
	"testing"
	"time"

	"hearsay/peer/wire"
)

// slowest notes how long messages take.
type slowest struct {
	said map[string]time.Duration
	took time.Duration
}

func (s *slowest) Observe(w *World, h *Host, o *Observation) {
	if o.Published > 0 {
		s.said[wire.MessageID(wire.NewOrigin(h.id, uint64(h.run)), o.Published)] = w.Now()
	}
	if o.Delivery != nil {
		if at, ok := s.said[o.Delivery.ID()]; ok {
			s.took = max(s.took, w.Now()-at)
		}
	}
}

// When peers are paused, the others hardly notice, though they take three seconds to find out. Nor do they when it happens
// again and again.
func TestPauseDelaysLittle(t *testing.T) {
	for paused, most := range map[int]time.Duration{1: 12 * time.Millisecond, 3: 23 * time.Millisecond} {
		var took []time.Duration
		for seed := range uint64(20) {
			took = append(took, pauses(t, seed+1, paused)...)
		}
		slices.Sort(took)
		at := func(percent int) time.Duration { return took[len(took)*percent/100] }
		t.Logf("%d paused: the slowest message takes %v, and one time in twenty %v", paused, at(50), at(95))
		if at(95) > most {
			t.Errorf("%d peers of six are paused, and one time in twenty a message takes %v", paused, at(95))
		}
	}
}

// pauses pauses so many of six peers, and others when they have gone on for a while. It returns how long the slowest message
// among the others takes each time.
func pauses(t *testing.T, seed uint64, paused int) (took []time.Duration) {
	w := New(Config{Seed: seed})
	for range 6 {
		w.Add(Options{}).Start()
		w.Run(10 * time.Millisecond)
	}
	w.Run(3 * time.Second)
	for _, h := range w.hosts {
		w.Run(10 * time.Millisecond)
		w.every(60*time.Millisecond, func() {
			if h.running() {
				h.Publish([]byte("hello"))
			}
		})
	}
	for i := range 6 {
		w.Run(2 * time.Second)
		s := &slowest{said: map[string]time.Duration{}}
		w.Watch(s)
		for k := range paused {
			w.hosts[(i+k)%6].Pause()
		}
		w.Run(6 * time.Second)
		took = append(took, s.took)
		for k := range paused {
			w.hosts[(i+k)%6].Resume()
		}
		w.Run(3 * time.Second)
	}
	return took
}
