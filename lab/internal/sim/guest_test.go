package sim

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/nightly"
)

// beyondShare counts the slots that guests have beyond their share, which is one of a peer's six.
func beyondShare(w *World) (slots int) {
	for _, h := range w.hosts {
		guests := 0
		for _, l := range h.links {
			if !l.out && slices.ContainsFunc(w.hosts, func(far *Host) bool { return far.id == l.id && far.firewalled }) {
				guests++
			}
		}
		slots += max(guests-1, 0)
	}
	return slots
}

// A guest dials three peers at once, and tells each that it has no link. It needs only one of them to be in the mesh.
func TestAGuestKeepsOneSlotBeyondTheShareAtMost(t *testing.T) {
	nightly.Long(t)
	const guests, open = 4, 7
	seeds := uint64(8)
	if nightly.On() {
		seeds = 30
	}
	for _, pace := range []struct{ wait, apart time.Duration }{
		{0, 0},
		{0, 20 * time.Millisecond},
		{3 * time.Second, 0},
		{3 * time.Second, 20 * time.Millisecond},
		{3 * time.Second, 400 * time.Millisecond},
	} {
		t.Run(fmt.Sprintf("open peers start after %v and %v apart", pace.wait, pace.apart), func(t *testing.T) {
			for seed := range seeds {
				w := New(Config{Seed: seed + 1, Jitter: 0.5})
				for range guests {
					w.Add(Options{Firewalled: true}).Start()
				}
				w.Run(pace.wait)
				for range open {
					w.Add(Options{}).Start()
					w.Run(pace.apart)
				}
				w.Run(10 * time.Second)
				if v := cmp.Or(w.Failed(), w.ShutOut(), w.Unmeshed()); v != nil {
					t.Fatalf("seed %d: %v", seed+1, v)
				}
				if slots := beyondShare(w); slots > guests {
					t.Errorf("seed %d: %d guests have %d slots beyond the share", seed+1, guests, slots)
				}
			}
		})
	}
}
