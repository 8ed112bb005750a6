package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/view/report"
)

// briefScenario writes one with half a second of clients.
func briefScenario(t *testing.T, workload string) string {
	t.Helper()
	const text = "{name: Brief, peers: 2, workload: %s, steps: [clients: {rate: 100/s, for: 500ms}], expect: [availability: {at-least: 100%%}]}"
	file := filepath.Join(t.TempDir(), "brief.yaml")
	noError(t, os.WriteFile(file, fmt.Appendf(nil, text, workload), 0o600))
	return file
}

func TestNodeAnswersAreJudgedByTheirWorkload(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	for _, c := range []struct{ workload, right, wrong, reason string }{
		{"echo", "Echo", "Shouts", `with "SAY`},
		{"unique-ids", "IDs", "IDsWithoutName", "make the node's name a part of the ID"},
	} {
		t.Run(c.workload, func(t *testing.T) {
			t.Parallel()
			wantPass(t, briefScenario(t, c.workload), pythonNode(t, c.right))
			d, err := report.Load(wantFailure(t, briefScenario(t, c.workload), pythonNode(t, c.wrong), "wrong", c.reason))
			noError(t, err)
			if first := d.Verdict.Nodes.FirstFailure; first == nil || !strings.Contains(first.Text, c.reason) || first.At.Before(d.Began) {
				t.Errorf("the first failure is %+v", first)
			}
			wantFailure(t, briefScenario(t, c.workload), pythonNode(t, "Keep"), "protocol", "the lab has echo, unique-ids")
		})
	}
}

func TestNodeTransactionsAreJudgedByTheScenariosConsistency(t *testing.T) {
	t.Parallel()
	for consistency, anomaly := range map[string]string{"read-uncommitted": "", "read-committed": "G1a"} {
		t.Run(consistency, func(t *testing.T) {
			nightly.Only(t) // The final reads follow after 10 s.
			t.Parallel()
			const text = "{name: A, peers: 1, workload: txn-rw-register, consistency: %s, steps: [clients: {rate: 100/s, for: 3s}], expect: [wrong: 0]}"
			file := filepath.Join(t.TempDir(), "a.yaml")
			noError(t, os.WriteFile(file, fmt.Appendf(nil, text, consistency), 0o600))
			if anomaly == "" {
				wantPass(t, file, pythonNode(t, "AbortsTooLate"))
				return
			}
			wantFailure(t, file, pythonNode(t, "AbortsTooLate"), "wrong", anomaly)
		})
	}
}

func TestNodeChallengesEachHaveASolutionAndATrap(t *testing.T) {
	nightly.Only(t) // they last as long as Fly.io's
	t.Parallel()
	for _, c := range []struct{ challenge, solution, wrong, bar, reason string }{
		{"1", "Echo", "Shouts", "wrong", "send the field echo back unchanged"},
		{"2", "IDs", "IDsWithoutName", "wrong", "generated the ID"},
		{"3a", "Keep", "Falsy", "lost", "n0 lacks 0,"},
		{"3b", "Skips", "Keep", "lost", "no message has brought it"},
		{"3c", "Retry", "Flood", "lost", "a partition drops messages"},
		{"3d", "Star", "Batch", "stable-latency", "still lacked"},
		{"3e", "Star", "Flood", "msgs-per-op", "operations)"},
		{"4", "CountsInStore", "CountsAlone", "wrong", "only what was added at n"},
		{"5b", "LogsAtLeader", "LogsAlone", "wrong", "inconsistent-offsets"},
		{"6c", "TransactsByGossip", "TransactsAlone", "wrong", "unreplicated"},
	} {
		t.Run(c.challenge, func(t *testing.T) {
			t.Parallel()
			// Stable latency is the last line, and depends on the machine.
			if failed, _ := judge(t, "challenge-"+c.challenge, pythonNode(t, c.solution)); failed != "" && !strings.HasPrefix(failed, "stable-latency") {
				t.Errorf("%s fails:\n%s", c.solution, failed)
			}
			folder := wantFailure(t, "challenge-"+c.challenge, pythonNode(t, c.wrong), c.bar, c.reason)
			d, err := report.Load(folder)
			noError(t, err)
			hasMoment := c.bar != "msgs-per-op" // too many messages fail a run as a whole
			if hasMoment && d.Verdict.Nodes.FirstFailure == nil || !strings.Contains(d.Summary(), "msgs-per-op: ") {
				t.Errorf("%+v\n%s", d.Verdict.Nodes, d.Summary())
			}
		})
	}
}

func TestNodeFilesHaveTheNameBesideTheNumber(t *testing.T) {
	t.Parallel()
	folder := wantPass(t, shortScenario(t), pythonNode(t, "Flood"))
	for file, text := range map[string]string{
		"peers/peer-1.log": "['n1']", "peers/n0.log": "['n1']", "events.jsonl": `"name":"n2"}`, "deliveries.csv": ",n2\n", "verdict.json": `"n2"`,
	} {
		content, err := os.ReadFile(filepath.Join(folder, file))
		noError(t, err)
		if !strings.Contains(string(content), text) {
			t.Errorf("%s lacks %q", file, text)
		}
	}
}

func TestNodeInALiveLabTakesRequestsOfItsWorkload(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	_, flag := startNodesWith(t, "--workload=g-counter", pythonNode(t, "CountsInStore"))
	want(t, "send 5"+flag, "n0 added 5")
	want(t, "send --from n2 1"+flag, "n2 added 1", "read 6")
	want(t, "status"+flag, "n2", "workload g-counter")
	wantBad(t, 1, "a whole number from 0 to", "send", "hello")
	wantBad(t, 2, "the workload g-counter has none", "explain", "last")
}
