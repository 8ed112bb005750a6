package check

import (
	"strings"
	"testing"
)

func TestSchedulesWithWorkersPassAndAreTheirText(t *testing.T) {
	for seed, left := uint64(workersFrom), 4; left > 0; seed++ {
		s := Make(seed, 6, 12)
		if !s.hasWorkers() {
			continue
		}
		left--
		again, err := Parse(s.String())
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		o := s.Run(Options{})
		if o.Violation != nil || o.World.Armed["undone"].Armed == 0 {
			t.Errorf("seed %d breaks %v, or no job is due", seed, o.Violation)
		}
		if again.Run(Options{}).Digest != o.Digest {
			t.Errorf("seed %d is another run when it is read from its text", seed)
		}
	}
}

func TestWorkersDoNotGoWithValues(t *testing.T) {
	_, err := Parse("peers 1\n1s work 1 window 1 takes 0s\n1s keep 1 topic 1 count 1 every 0s size 1B\n2s end")
	if err == nil || !strings.Contains(err.Error(), "the judge of workers knows no values") {
		t.Errorf("the error is %v", err)
	}
}
