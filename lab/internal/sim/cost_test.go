package sim

import (
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

// A delivery of 100 bytes takes about 170 on the wire, with all marks, pings and beacons. At low rates these weigh more.
func TestBytesForADelivery(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	for _, tt := range []struct{ rate, most int }{{100, 170}, {40, 170}, {20, 180}} {
		w := hundredWithASpeaker(t, time.Second/time.Duration(tt.rate), make([]byte, 100))
		bytes, delivered := w.Counts.Bytes, w.Ledger.Delivered
		w.Run(10 * time.Second)
		each := float64(w.Counts.Bytes-bytes) / float64(w.Ledger.Delivered-delivered)
		if t.Logf("%d messages a second: %.0f bytes for each delivery", tt.rate, each); each > float64(tt.most) {
			t.Errorf("that is more than %d", tt.most)
		}
	}
}

// While peers are killed and start again, few copies of a message are duplicates.
func TestCopiesUnderChurn(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	for _, every := range []time.Duration{time.Second, 200 * time.Millisecond} {
		w := hundredWithASpeaker(t, 50*time.Millisecond, []byte("hello"))
		copies, history, delivered := w.Counts.Copies, w.Counts.History, w.Ledger.Delivered
		w.every(every, func() {
			if h := w.hosts[1+w.rng.IntN(99)]; h.Alive() {
				h.Kill()
				w.After(RestartFrom+time.Duration(w.rng.Int64N(int64(RestartTo-RestartFrom))), h.Start)
			}
		})
		w.Run(time.Minute)
		each := float64(w.Counts.Copies-copies) / float64(w.Ledger.Delivered-delivered)
		old := float64(w.Counts.History-history) / float64(w.Ledger.Delivered-delivered)
		if t.Logf("a kill every %v: %.2f copies for each delivery, and %.2f messages of history", every, each, old); each > 1.1 {
			t.Error("that is more than 1.1")
		}
	}
}

// hundredWithASpeaker returns a mesh of a hundred peers, of which the first publishes a text again and again.
func hundredWithASpeaker(t *testing.T, every time.Duration, text []byte) *World {
	w := New(Config{Seed: 7})
	for range 100 {
		w.Add(Options{}).Start()
		w.Run(10 * time.Millisecond)
	}
	w.Run(5 * time.Second)
	w.every(every, func() {
		if _, err := w.hosts[0].Publish(text); err != nil {
			t.Error(err)
		}
	})
	w.Run(2 * time.Second)
	return w
}
