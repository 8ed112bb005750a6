//go:build unix

package compat_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node/nodetest"
)

// nodesScenario is short, and expects nothing that depends on the machine's speed.
const nodesScenario = `name: three in a line
peers: 3
topology: line
steps:
  - send: {count: 5, rate: 50/s}
expect:
  - lost: 0
`

// nodeRunFolders has today's lab read what the release wrote about nodes for Maelstrom's protocol: a run that passed, and one whose
// node crashed. Nothing in their verdicts may get lost, and each must compare with a run of today.
func nodeRunFolders(t *testing.T, old, current build) {
	today := runNodes(t, current, old, "Flood", 0)
	for _, c := range []struct {
		class      string
		exit       int
		page, told string // what the report and the comparison must have of the object nodes
	}{
		{"Flood", 0, "10 gossip", "messages_per_broadcast"},
		{"Crashes", 1, "KeyError", "KeyError"},
	} {
		folder := runNodes(t, old, old, c.class, c.exit)
		written, err := os.ReadFile(filepath.Join(folder, "verdict.json"))
		must(t, err)
		pageFile := filepath.Join(folder, "report.html")
		must(t, os.Remove(pageFile))

		read := output(t, current.lab, "report", folder, "--json")
		wantFields(t, "verdict", compact(t, written), compact(t, read))
		if page, err := os.ReadFile(pageFile); err != nil || !bytes.Contains(page, []byte(c.page)) {
			t.Errorf("the page of %s lacks %q (%v)", c.class, c.page, err)
		}
		told := output(t, current.lab, "compare", folder, today, "--out", filepath.Join(t.TempDir(), "both.html"))
		if !strings.Contains(string(told), c.told) {
			t.Errorf("the comparison with %s lacks %q:\n%s", c.class, c.told, told)
		}
	}
}

// runNodes has one build's lab run a class of the nodes that came with a release, and returns the run's folder.
func runNodes(t *testing.T, b, release build, class string, wantExit int) (folder string) {
	scenario := filepath.Join(t.TempDir(), "line.yaml")
	must(t, os.WriteFile(scenario, []byte(nodesScenario), 0o600))
	folder = t.TempDir()
	node := fmt.Sprintf("'%s' -S '%s' %s", needPython(t), filepath.Join(release.source, "lab", "testdata", "nodes.py"), class)
	cmd := command(b.lab, "run", scenario, "--node", node, "--out", folder)
	if said, err := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != wantExit {
		t.Fatalf("%s: %v, want the exit code %d\n%s", cmd, err, wantExit, said)
	}
	return folder
}

// aReplayOpens has today's lab serve the page of a failed run that the release has recorded. The lab reads all messages and events
// of the run before it names the failure.
func aReplayOpens(t *testing.T, old, current build) {
	folder := runNodes(t, old, old, "Crashes", 1)
	_, port, err := net.SplitHostPort(nodetest.Addr(t))
	must(t, err)
	out, err := os.Create(filepath.Join(t.TempDir(), "out"))
	must(t, err)
	defer func() { must(t, out.Close()) }()
	replay := command(current.lab, "replay", folder, "--port", port)
	replay.Stdout = out
	replay.Stderr = out
	must(t, replay.Start())
	defer func() {
		_ = replay.Process.Kill() // it may have ended
		_ = replay.Wait()         // with an error, since it was killed
	}()
	testkit.Succeeds(t, patience, "the lab serves the replay", func() error {
		printed, err := os.ReadFile(out.Name())
		must(t, err)
		if !bytes.Contains(printed, []byte("Failure at")) || !bytes.Contains(printed, []byte("Page: ")) {
			return fmt.Errorf("it has printed %q", printed)
		}
		return nil
	})
}

func compact(t *testing.T, text []byte) json.RawMessage {
	var b bytes.Buffer
	must(t, json.Compact(&b, text))
	return b.Bytes()
}

// needPython returns the interpreter itself. A version manager's wrapper takes longer to start than a node.
func needPython(t *testing.T) string {
	path, err := exec.Command("python3", "-c", "import sys; print(sys.executable, end='')").Output()
	if err != nil {
		testkit.Missing(t, testkit.Tool("python3", "python3"), err)
	}
	return string(path)
}
