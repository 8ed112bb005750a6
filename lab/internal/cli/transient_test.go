package cli

import (
	"encoding/json"
	"testing"

	"hearsay/lab/internal/control"
)

func TestKindsOnProcesses(t *testing.T) { sendKinds(t, "local") }
func TestKindsSimulated(t *testing.T)   { sendKinds(t, "sim") }

func sendKinds(t *testing.T, engine string) {
	if apart(t) {
		return
	}
	s := up(t, "--peers", "3", "--data", "--engine", engine)
	want(t, "send --transient 21.5", `"21.5" (transient) from peer-1: all 2 in`)
	want(t, "send --topic offers --ttl 1d cheap", `"cheap" on "offers" (`, "to live) from peer-1: synced; all 2 in")
	want(t, "explain 21.5", "(transient)", "received by 2 of 2")
	wantBad(t, control.ExitUsage, "needs a topic", "send", "--ttl", "1s", "x")
	wantBad(t, control.ExitUsage, "its limits are 1ms and 366d", "send", "--topic", "t", "--ttl", "0s", "x")
	wantBad(t, control.ExitUsage, "internal to the peers", "send", "--topic", "$hearsay/t", "--transient", "x")
	var status control.Status
	if err := json.Unmarshal([]byte(want(t, "status --json")), &status); err != nil {
		t.Fatal(err)
	}
	if f := status.Figures; f.Transient != 1 || f.Lost+f.Duplicated+f.Unexpected+f.OutOfOrder != 0 {
		t.Errorf("the figures are %+v", f)
	}
	want(t, "down")
	s.ends(0)
}
