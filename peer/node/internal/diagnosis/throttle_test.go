package diagnosis

import (
	"strings"
	"testing"

	"hearsay/internal/core/mesh"
)

func TestTheWarningOfBackpressureNamesTheMachineAndFittingRemedies(t *testing.T) {
	if w, found := throttleWarning(mesh.Throttle{}); found {
		t.Errorf("without backpressure, the warning is %+v", w)
	}
	for cause, want := range map[mesh.Throttle]string{
		{Machine: "panel"}:                  "panel cannot keep up, so all publishers of events",
		{Machine: "panel", Transient: true}: "panel cannot keep up, so all publishers of transient messages",
		{Machine: "office", Behind: true}:   "office or a machine that gets its messages from there cannot keep up",
	} {
		w, _ := throttleWarning(cause)
		suggestsTransient := strings.Contains(w.Remedy, "as transient messages")
		if !strings.HasPrefix(w.Text, want) || !strings.Contains(w.Remedy, "bridge") || suggestsTransient == cause.Transient {
			t.Errorf("the warning for %+v is %+v", cause, w)
		}
	}
}
