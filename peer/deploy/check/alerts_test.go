package check

import (
	"os"
	"os/exec"
	"testing"
)

// Prometheus itself evaluates the rules on the cases in the two YAML files.
func TestAlerts(t *testing.T) {
	promtool, err := exec.LookPath("promtool")
	if err != nil && os.Getenv("CI") != "" {
		t.Fatal("not skipped, since this is CI: it needs promtool, from Debian's package prometheus")
	}
	if err != nil {
		t.Skip("promtool, which comes with Prometheus, is not installed")
	}
	if out, err := exec.CommandContext(t.Context(), promtool, "test", "rules", "alerts_test.yaml", "alerts_days_test.yaml").CombinedOutput(); err != nil {
		t.Errorf("%v:\n%s", err, out)
	}
}
