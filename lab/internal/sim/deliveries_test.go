package sim

import (
	"testing"
	"time"
)

func TestLatencyCountsMessagesThatAFaultHeldUp(t *testing.T) {
	f := do(t, Plan{Config: Config{Seed: 1}, Peers: 10, Within: time.Second, Messages: 20, Rate: 20, Partition: true, For: 4 * time.Second}).Figures
	if f.LatencyMax < 4000 || f.LatencyMax < f.First.MSAll || f.LatencyP50 > f.LatencyP95 || f.LatencyP95 > f.LatencyMax {
		t.Errorf("the first message after the fault took %v ms, and the figures are %+v", f.First.MSAll, f.Quality)
	}
}

func TestPeersWithoutASlotLowerReliability(t *testing.T) {
	f := do(t, Plan{Config: Config{Seed: 1, Links: 2, Serve: 2}, Peers: 6, Siphoners: 6, Within: time.Second, Messages: 20, Rate: 20}).Figures
	if f.Lost+f.Expired != 0 || f.Pending == 0 || f.Reliable != float64(f.Delivered)/float64(f.Delivered+f.Pending) {
		t.Errorf("%+v", f.Common)
	}
}
