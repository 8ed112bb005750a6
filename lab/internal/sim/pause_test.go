package sim

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/testkit"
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
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	for _, paused := range []int{1, 3} {
		var took []time.Duration
		for seed := range uint64(20) {
			took = append(took, pauses(seed+1, paused)...)
		}
		slices.Sort(took)
		at := func(percent int) time.Duration { return took[len(took)*percent/100] }
		t.Logf("%d paused: the slowest message takes %v, and one time in twenty %v", paused, at(50), at(95))
		if at(95) > 12*time.Millisecond {
			t.Errorf("%d peers of six are paused, and one time in twenty a message takes %v", paused, at(95))
		}
	}
}

// pauses does what TestMeasure of package integration does in containers. Again and again, it pauses so many of six peers while
// the others talk, and lets them go on one after another. It returns how long the slowest message takes each time.
func pauses(seed uint64, paused int) (took []time.Duration) {
	w := New(Config{Seed: seed, Jitter: 0.5})
	for range 6 {
		w.Add(Options{}).Start()
		w.Run(10 * time.Millisecond)
	}
	w.Run(3 * time.Second)
	const every = 60 * time.Millisecond
	for i := range 6 {
		var hush []func()
		for k := paused; k < 6; k++ {
			hush = append(hush, w.every(every, func() { w.hosts[(i+k)%6].Publish([]byte("hello")) }))
			w.Run(every / time.Duration(6-paused))
		}
		w.Run(time.Second)
		s := &slowest{said: map[string]time.Duration{}}
		w.Watch(s)
		for k := range paused {
			w.hosts[(i+k)%6].Pause()
		}
		w.Run(4 * time.Second)
		for _, f := range hush {
			f()
		}
		w.Run(100 * time.Millisecond)
		took = append(took, s.took)
		for k := range paused {
			w.hosts[(i+k)%6].Resume()
			w.Run(20 * time.Millisecond)
		}
	}
	return took
}
