package cli

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/lab/internal/control"
)

func TestTopicsAndABlackoutOnProcesses(t *testing.T) {
	testkit.Slow(t)
	topicsAndBlackout(t, "local")
}

func TestTopicsAndABlackoutSimulated(t *testing.T) { topicsAndBlackout(t, "sim") }

func topicsAndBlackout(t *testing.T, engine string) {
	if apart(t) {
		return
	}
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	s := up(t, "--peers", "3", "--data", "--engine", engine)
	want(t, "send --topic prices/eu --header unit=EUR,net --header a=\x1b[2J --keep 42", `"42" kept on "prices/eu" from peer-1: synced; all 2 in`)
	want(t, "explain 42", "header unit=EUR,net\n", `header a=\x1b[2J`)
	wantBad(t, control.ExitUsage, "has a wildcard", "send", "--topic", "a/#", "x")
	wantBad(t, control.ExitUsage, "need a topic", "send", "--keep", "x")
	wantBad(t, control.ExitUsage, "standard input is empty", "send", "--topic", "prices/eu", "--keep", "-")
	wantBad(t, control.ExitUsage, "KEY=VALUE", "send", "--topic", "a", "--header", "b", "x")
	wantBad(t, control.ExitUsage, "not a duration", "blackout", "--for", "0s")
	wantBad(t, control.ExitUsage, "there is no peer", "blackout", "7")

	want(t, "kill 3")
	want(t, "send overnight", "synced; all 1 in")
	eventuallySays(t, "peer-3 gets it when it returns: killed", "explain", "overnight")
	want(t, "blackout --for 100ms", "peer-1, peer-2 lost power for", "started again from disk")
	want(t, "start 3")
	eventuallySays(t, "received by 2 of 2", "explain", "overnight")
	if code, out, errs := command(t, "send", "--topic", "prices/eu", "--keep", ""); code != 0 || !strings.Contains(out, `the deletion of "prices/eu"`) {
		t.Errorf("exit %d, %q, %q", code, out, errs)
	}
	var status control.Status
	if err := json.Unmarshal([]byte(want(t, "status --json")), &status); err != nil {
		t.Fatal(err)
	}
	if f := status.Figures; f.Lost+f.Duplicated+f.Unexpected+f.NeverRead != 0 {
		t.Errorf("the figures are %+v", f)
	}
	want(t, "down")
	s.ends(0)
	if left, err := filepath.Glob(filepath.Join(temp, "*data*")); err != nil || len(left) > 0 {
		t.Errorf("the lab has left %v, %v", left, err)
	}
}

// eventuallySays repeats a command until its output has a text.
func eventuallySays(t *testing.T, text string, args ...string) {
	t.Helper()
	testkit.Succeeds(t, time.Minute, "lab "+strings.Join(args, " "), func() error {
		if _, out, errs := command(t, args...); !strings.Contains(out, text) {
			return fmt.Errorf("it does not say %q: %s%s", text, out, errs)
		}
		return nil
	})
}

func TestDataIsTheLabsOwnToGive(t *testing.T) {
	wantBad(t, control.ExitUsage, "cannot share a data folder", "up", "--open", "--set", "data=x")
	wantBad(t, control.ExitUsage, "the peers run already", "up", "--engine", "docker", "--data")
}
