package check

import (
	"os"
	"testing"

	"hearsay/lab/internal/sim/budget"
)

func TestWithoutAClockBatteryOldCommandsAreSkippedOrMarked(t *testing.T) {
	for name, wantLate := range map[string]int64{"first_start": 0, "catch_up": 4} {
		text, err := os.ReadFile("testdata/found/no_clock_battery_after_a_" + name + ".txt")
		if err != nil {
			t.Fatal(err)
		}
		s, err := Parse(string(text))
		if err != nil {
			t.Fatal(err)
		}
		o := s.Run(Options{})
		met := o.World.Burden()
		if o.Violation != nil || met[budget.OldUnmarked] > 0 || met[budget.OldLate] != wantLate {
			t.Errorf("after a %s, the violation is %v, and %d old commands arrive unmarked and %d marked, want 0 and %d",
				name, o.Violation, met[budget.OldUnmarked], met[budget.OldLate], wantLate)
		}
	}
}
