package check

import (
	"os"
	"testing"

	"hearsay/lab/internal/sim/budget"
)

func TestAReaderFromAnUnknownMachineGetsOldMessagesMarked(t *testing.T) {
	text, err := os.ReadFile("testdata/found/reader_moves_from_a_machine_that_no_peer_has_met.txt")
	if err != nil {
		t.Fatal(err)
	}
	s, err := Parse(string(text))
	if err != nil {
		t.Fatal(err)
	}
	o := s.Run(Options{})
	if met := o.World.Burden(); o.Violation != nil || met[budget.OldUnmarked] > 0 || met[budget.OldLate] != 1 {
		t.Errorf("the violation is %v, and %d old messages arrive unmarked and %d marked, want 0 and 1",
			o.Violation, met[budget.OldUnmarked], met[budget.OldLate])
	}
}
