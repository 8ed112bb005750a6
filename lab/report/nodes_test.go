package report

import (
	"strings"
	"testing"

	"hearsay/lab/scenario"
)

func TestNodeVerdictNamesASlowMachine(t *testing.T) {
	for _, slow := range []bool{true, false} {
		d := nodeRun("a", scenario.Outcome{Name: "latency"})
		d.Verdict.Nodes.SlowMachine = slow
		if text := d.Summary(); strings.Contains(text, "machine was too slow") != slow {
			t.Errorf("slow is %v:\n%s", slow, text)
		}
	}
}
