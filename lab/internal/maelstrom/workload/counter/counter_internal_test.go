package counter

import (
	"slices"
	"testing"

	"hearsay/lab/internal/maelstrom/history"
)

func TestAPersonAddsAWholeNumberOrByDefaultOne(t *testing.T) {
	for text, want := range map[string]int{"": 1, "0": 0, "7": 7, "hello": -1, "2.5": -1, "-1": -1} {
		if got, err := deltaOf(text); (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("%q: %d, %v", text, got, err)
		}
	}
}

func TestUnacknowledgedDecrementsAllowExactlyTheirSums(t *testing.T) {
	p := &PNCounter{adds: []counterOp{{&history.Operation{Outcome: history.OutcomeOK}, -1}, {&history.Operation{}, -5}, {&history.Operation{}, 3}}}
	for value := -8; value < 5; value++ {
		if want := slices.Contains([]int{-6, -3, -1, 2}, value); p.sums().allows(value) != want {
			t.Errorf("%d: want %v", value, want)
		}
	}
}
