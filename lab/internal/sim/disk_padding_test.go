package sim

import (
	"math/rand/v2"
	"testing"
	"time"
)

// A lone peer syncs small messages, and loses power while it has written more. Starting it also checks that it finds no damage.
func TestAPowerCutInThePaddingLeavesTheFirstMessagesAndNoDamage(t *testing.T) {
	reordered := 0
	for seed := range uint64(60) {
		w := New(Config{Seed: seed, Retain: week, RetainBytes: 16 << 20, Padding: true})
		rng := rand.New(rand.NewPCG(seed, 0))
		h := startAll(w, Options{Data: true})[0]
		send := func() {
			if _, err := h.Publish(Text(20+rng.IntN(600), "%v", w.Now())); err != nil {
				t.Fatal(err)
			}
		}
		acknowledged := 0
		for range 20 + rng.IntN(100) {
			send()
			h.Sync(func(error) { acknowledged++ })
			w.Run(20 * time.Millisecond)
		}
		for range 1 + rng.IntN(8) {
			send()
			w.Run(time.Millisecond)
		}
		origin := h.origin
		w.Blackout()
		h.Start()
		w.Run(time.Second)
		if v := w.Failed(); v != nil {
			t.Fatalf("seed %d: %v", seed, v)
		}
		saved := h.disk.messages()[origin]
		if len(saved) < acknowledged {
			t.Errorf("seed %d: the disk has %d of %d acknowledged messages", seed, len(saved), acknowledged)
		}
		if !h.disk.scrambled && saved[len(saved)-1] != uint64(len(saved)) {
			t.Errorf("seed %d: the disk has messages behind a hole: %v", seed, saved)
		}
		reordered += min(h.disk.reordered, 1)
	}
	if reordered < 10 {
		t.Errorf("only %d power cuts have left sectors out of order", reordered)
	}
}
