package curve

import (
	"slices"
	"strings"
	"testing"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim"
)

func TestCurveTable(t *testing.T) {
	c := Curve{Peers: 1000, Seeds: 3, Points: []Point{{Broadcast: "flood", Failed: 0.8, Runs: 3, Largest: 0.31, InSecond: 0.9999, Reliable: 1, FlowedMS: 4.5, HealedMS: -1}}}
	var b strings.Builder
	c.Table(&b)
	fields := strings.Fields(b.String()[strings.LastIndex(strings.TrimSpace(b.String()), "\n"):])
	if want := strings.Fields("80 % flood 31.0 % 0.0 % 99.9 % 100.0 % 4.5 ms never"); !slices.Equal(fields, want) {
		t.Errorf("the row is %q, want %q", fields, want)
	}
}

// A mean of times of which one never came is no time.
func TestCurveCountsWhatDidNotHappen(t *testing.T) {
	f := func(flowed, healed, largest float64) *sim.Figures {
		return &sim.Figures{Common: sim.Common{Quality: quantity.Quality{FlowedMS: flowed, HealedMS: healed}}, Living: 10, Largest: int(largest * 10), First: sim.First{Reliable: 1, InSecond: 0.5, Before: -1}}
	}
	var p Point
	p.mean([]*sim.Figures{f(4, 10, 1), f(-1, 20, 0.5)})
	if want := (Point{Runs: 2, Largest: 0.75, InSecond: 0.5, Reliable: 1, FlowedMS: -1, HealedMS: 15}); p != want {
		t.Errorf("%+v, want %+v", p, want)
	}
}
