//go:build unix

package nodefleet

import (
	"os/exec"
	"testing"
	"time"

	"hearsay/internal/role"
	"hearsay/internal/testkit"
)

func TestRunnableTellsANodeThatComputesFromOneThatWaits(t *testing.T) {
	for script, want := range map[string]bool{"while :; do :; done": true, "exec sleep 60": false} {
		cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", script)
		role.Detach(cmd)
		if err := cmd.Start(); err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = cmd.Wait() }) // the context kills it
		if !testkit.Poll(10*time.Second, func() bool { return runnable(cmd.Process.Pid) == want }) {
			t.Fatalf("%q: runnable is never %v", script, want)
		}
	}
}
