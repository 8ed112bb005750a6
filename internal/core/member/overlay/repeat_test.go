package overlay

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestProbesAndRetriesShareFewBoundedTraces(t *testing.T) {
	w := newWorld(t, 1)
	w.mesh(6, sampled, slots(2, 6))
	w.living()[0].kill(true)
	w.run(15 * time.Second)
	for _, n := range w.living() {
		n.events = nil
	}
	w.run(repeatedDialsFor + time.Minute)
	most := 0
	for _, n := range w.living() {
		dials := map[wire.TraceID]int{}
		for _, e := range n.events {
			if e.Kind != Dialled || e.Outcome == "linked" || e.Purpose == wire.PurposeVerify {
				continue
			}
			if !e.Context.Sampled || e.Purpose == wire.PurposeProbe && !e.Repeated {
				t.Fatalf("%v: this dial has no span in the shared trace: %+v", n, e)
			}
			dials[e.Context.Trace]++
			most = max(most, dials[e.Context.Trace])
		}
		if len(dials) > 5 {
			t.Errorf("%v: its dials are in %d traces", n, len(dials))
		}
	}
	if most < maxRepeatedDials/2 || most > maxRepeatedDials {
		t.Errorf("the root's largest trace has %d dials, want nearly %d", most, maxRepeatedDials)
	}
}
