package check

import (
	"testing"

	"hearsay/internal/testkit"
)

// The searches draw no padding, so these schedules are played again with it.
func TestSchedulesPassWithPadding(t *testing.T) {
	for seed := uint64(1); seed <= testkit.Seeds(5, 30); seed++ {
		for _, s := range []*Schedule{Make(seed, 3, 6), MakeOrdinary(seed, 2, 5)} {
			if len(s.Data) == 0 && !s.ordinary {
				continue
			}
			s.Padding = true
			if v := s.Run(Options{}).Violation; v != nil {
				t.Errorf("seed %d: %v\n%s", seed, v, s)
			}
		}
	}
}
