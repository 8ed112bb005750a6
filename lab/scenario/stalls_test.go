package scenario

import (
	"testing"

	"hearsay/lab/fleet"
)

func TestStallsAreBlamedOnlyForWhatTheyExplain(t *testing.T) {
	for _, c := range []struct {
		outcome                 Outcome
		stalledMS, perBroadcast float64
		blamed                  bool
	}{
		{Outcome{Name: "messages"}, 7000, 24, true},
		{Outcome{Name: "messages"}, 7000, 120, false},
		{Outcome{Name: "latency"}, 7000, 15, true},
		{Outcome{Name: "latency"}, 600, 15, false},
		{Outcome{Name: "invented"}, 7000, 15, false},
		{Outcome{Name: "messages", OK: true}, 7000, 15, false},
	} {
		nodes := &fleet.NodeReport{StalledMS: c.stalledMS, ElapsedMS: 10_000, PerBroadcast: c.perBroadcast}
		v := Verdict{Expectations: []Outcome{c.outcome}, Nodes: nodes}
		if got := v.slowMachine([]Expectation{{claim: &messagesClaim{most: 20}}}); got != c.blamed {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
