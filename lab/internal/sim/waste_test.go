package sim

import (
	"math/rand/v2"
	"testing"
	"time"

	"hearsay/internal/quantity"
	"hearsay/internal/testkit"
)

// narrowRun has one peer behind a narrow line, while a peer publishes more than that carries in seconds.
type narrowRun struct {
	uplink bool // the publisher is the one behind the line
}

func pick[T int | time.Duration](r *rand.Rand, choices ...T) T { return choices[r.IntN(len(choices))] }

// traffic draws the rest of the run from a seed, and returns what has crossed the line.
func (n narrowRun) traffic(t *testing.T, seed uint64) Traffic {
	r := rand.New(rand.NewPCG(seed, 0))
	w := New(Config{Seed: seed, RetainBytes: 32 << 20})
	w.NoteArrivals()
	for range pick(r, 3, 4, 5, 8) {
		w.Add(Options{}).Start()
	}
	w.Run(4 * time.Second)
	slow, publisher := w.hosts[0], w.hosts[1]
	if n.uplink {
		publisher = slow
	}
	if r.IntN(3) == 0 { // the line has just been measured as wide
		publishAll(t, publisher, 16<<10, 100)
	}
	w.Run(pick(r, 200*time.Millisecond, 2*time.Second))
	rate, size := pick(r, 64, 256)<<10, pick(r, 200, 1000, 4000, 16000)
	slow.Narrow(quantity.Bytes(rate))
	count := rate * pick(r, 4, 10) / size
	every := pick(r, time.Second/2, 3*time.Second) / time.Duration(count)
	for range count {
		publishAll(t, publisher, size, 1)
		w.Run(every)
	}
	if !w.Demand(2*time.Minute, time.Second, nil, w.Undelivered) {
		t.Fatalf("seed %d: %v", seed, w.Failed())
	}
	w.Run(10 * time.Second) // for the copies that are still queued
	if n.uplink {
		return slow.UplinkTraffic()
	}
	return slow.Traffic()
}

// An uplink wastes more than a downlink. What a publisher has queued for its children by the time that they leave it crosses the
// line in vain.
func TestANarrowLineWastesLittle(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	for run, mostPercent := range map[narrowRun]quantity.Bytes{
		{}:             3,
		{uplink: true}: 15,
	} {
		var sum Traffic
		for seed := range uint64(25) {
			got := run.traffic(t, seed)
			sum.Bytes += got.Bytes
			sum.Wasted += got.Wasted
		}
		t.Logf("%+v: %.1f %% are wasted", run, 100*float64(sum.Wasted)/float64(sum.Bytes))
		if sum.Bytes == 0 || 100*sum.Wasted > mostPercent*sum.Bytes {
			t.Errorf("%+v: %v of %v are wasted, and %d %% may be", run, sum.Wasted, sum.Bytes, mostPercent)
		}
	}
}
