package sim

import (
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

type delivery struct {
	at     *Host
	origin wire.Origin
	seq    uint64
}

// deliveries records which peer has delivered which message.
type deliveries map[delivery]bool

func (d deliveries) Observe(_ *World, h *Host, o *Observation) {
	if m := o.Delivery; m != nil {
		d[delivery{h, m.Origin, m.Seq}] = true
	}
}

// Nine peers of twelve stop within half a millisecond, in the middle of what all say. The others get everything that was
// accepted.
func TestManyStopAtOnce(t *testing.T) {
	testkit.Slow(t)
	seeds := uint64(400)
	if testing.Short() {
		seeds = 20
	} else if !nightly.On() {
		seeds = 100
	}
	for seed := range seeds {
		w := New(Config{Seed: seed, Links: 1 + int(seed%3), Serve: 1 + int(seed%3)})
		got := deliveries{}
		w.Watch(got)
		var hosts []*Host
		for range 12 {
			h := w.Add(Options{})
			h.Start()
			hosts = append(hosts, h)
		}
		if w.Until(time.Minute, 100*time.Millisecond, func() bool { n, _ := w.judge.Parts(); return n == 1 }) < 0 {
			t.Fatalf("seed %d: not one mesh after a minute", seed)
		}
		for i := range 100 {
			for k, h := range hosts {
				w.After(time.Duration(i)*time.Millisecond+w.between(0, time.Millisecond), func() {
					if h.Alive() && !h.stopping {
						if _, err := h.Publish(fmt.Appendf(nil, "%d of %d", i, k)); err != nil {
							t.Error(err)
						}
					}
				})
			}
		}
		for _, h := range hosts[3:] {
			w.After(50*time.Millisecond+w.between(0, time.Millisecond/2), h.Stop)
		}
		w.Run(10 * time.Second)
		if w.Failed() != nil {
			t.Fatalf("seed %d: %v", seed, w.Failed())
		}
		for _, s := range w.Ledger.Speakers {
			for i := range s.Messages {
				want := 3
				if s.Host.Alive() {
					want--
				}
				for _, h := range hosts[:3] {
					if h != s.Host && got[delivery{h, s.Origin, uint64(i + 1)}] {
						want--
					}
				}
				if want > 0 {
					t.Fatalf("seed %d: %d of three did not get number %d of %d from %s", seed, want, i+1, len(s.Messages), s.Host.Name)
				}
			}
		}
	}
}
