package report

import (
	"strings"
	"testing"

	"hearsay/lab/scenario"
)

func TestNodeVerdictNamesASlowMachineOnlyWhereItMatters(t *testing.T) {
	for _, c := range []struct {
		outcome   scenario.Outcome
		stalledMS float64
		named     bool
	}{
		{scenario.Outcome{Name: "messages"}, 4000, true},
		{scenario.Outcome{Name: "latency"}, 4000, true},
		{scenario.Outcome{Name: "messages"}, 600, false},
		{scenario.Outcome{Name: "invented"}, 4000, false},
		{scenario.Outcome{Name: "messages", OK: true}, 4000, false},
	} {
		d := nodeRun("a", c.outcome)
		d.Verdict.Nodes.StalledMS = c.stalledMS
		d.Verdict.Nodes.ElapsedMS = 10_000
		if text := d.Summary(); strings.Contains(text, "machine was too slow") != c.named {
			t.Errorf("%+v:\n%s", c, text)
		}
	}
}
