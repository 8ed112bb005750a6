//go:build unix

package browser

import (
	"bufio"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// failedRun runs a scenario that a class of nodes fails, and then the command that the run prints.
func failedRun(t *testing.T, source, class string) *lab {
	t.Helper()
	executable(t) // without a browser, nothing needs to be built
	dir := t.TempDir()
	program := filepath.Join(dir, "lab")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, ".")
	build.Dir = "../../../.."
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	file := filepath.Join(dir, "test.yaml")
	must(t, os.WriteFile(file, []byte(source), 0o644))
	out, err := exec.CommandContext(t.Context(), program, "run", file, "--node", nodeCommand(t, class), "--out", filepath.Join(dir, "the run")).CombinedOutput()
	printed := regexp.MustCompile(`(?m)^Step through it: lab (replay .*)$`).FindSubmatch(out)
	if err == nil || printed == nil {
		t.Fatalf("the run has not failed with a command: %v: %s", err, out)
	}
	replay := exec.CommandContext(t.Context(), "sh", "-c", `exec "$0" `+string(printed[1]), program)
	replay.Stderr = t.Output()
	stdout, err := replay.StdoutPipe()
	must(t, err)
	must(t, replay.Start())
	t.Cleanup(func() { _ = replay.Wait() }) // the test's end kills it
	for lines := bufio.NewScanner(stdout); lines.Scan(); {
		if rest, found := strings.CutPrefix(lines.Text(), "Page: "); found {
			return &lab{t: t, url: strings.Fields(rest)[0]}
		}
	}
	t.Fatal("lab replay has named no page")
	return nil
}

const lostInACut = `name: <b>lost</b> in a cut
peers: 4
topology: grid
steps:
  - send: {from: 1, count: 1}
  - sleep: 500ms
  - partition: [[1], [2, 3, 4]]
  - send: {from: 1, count: 1}
  - sleep: 500ms
  - heal: all
expect:
  - lost: 0
`

func TestAFailedRunOpensAtItsFailureAndIsSteppedBothWays(t *testing.T) {
	p := failedRun(t, lostInACut, "Flood").open(desk)
	p.drawn(4)
	p.showsText("lesson-title", "<b>lost</b>")
	p.showsText("captions", "lacks 7000002")
	p.showsText("detail", "received by 0 of 3")
	p.showsText("figure-lost", "3")
	p.showsText("example", "final read lacks 7000002")
	p.showsText("frames-box", "c1→n0 broadcast")
	rows := func(arrived, dropped int) {
		t.Helper()
		p.count(".packet.arrived", arrived)
		p.count(".packet.stuck", dropped)
	}
	rows(1, 0)
	p.click("#step-on")
	rows(1, 1)
	p.click("#step-on")
	rows(1, 2)
	p.look("replay-lost")
	eval[bool](p, `document.querySelector(".packet.stuck").dispatchEvent(new Event("click"))`)
	p.showsText("detail", "dropped: the network is cut")
	p.showsText("detail", `"values": [7000002]`)
	p.click("#step-back")
	rows(1, 1)
	p.click("#run-failure")
	rows(1, 0)
	p.press(",")
	p.showsText("figure-lost", "0")
	p.hasNoWordsForPeers()
	p.quiet()
}

const oneValue = `name: one value
peers: 2
topology: line
steps:
  - send: {from: 1, count: 1}
expect:
  - lost: 0
`

func TestACrashOpensAtTheLastMessageWithTheTraceback(t *testing.T) {
	p := failedRun(t, oneValue, "Crashes").open(desk)
	p.showsText("captions", "n0 ended by itself")
	p.showsText("detail", "the client c1 to n0")
	p.showsText("detail", `"message":7000001`)
	p.showsText("frames-box", "crash n0")
	p.click(dot(1))
	p.showsText("stderr", "KeyError: 'mesage'")
	p.look("replay-crash")
	p.quiet()
}

const staleStore = `name: a stale store
peers: 2
workload: lin-kv
steps:
  - clients: {rate: 200/s, for: 5s}
expect:
  - wrong: 0
`

func TestAFailureIsDrawnOnATimelineForEachClient(t *testing.T) {
	p := failedRun(t, staleStore, "StoresInSeqKV").open(desk)
	p.showsText("captions", "shows the anomaly")
	p.showsText("example", "The smallest example of ")
	p.count(`.operation.culprit[aria-current="true"]`, 1)
	p.showsText("detail", "to the client c")
	p.look("replay-lin-kv")
	const other = ".operation:not(.culprit)"
	p.click(other)
	p.until("at the other operation", `document.querySelector("`+other+`").ariaCurrent === "true"`)
	p.click("#run-failure")
	p.count(`.operation.culprit[aria-current="true"]`, 1)
	p.hasNoWordsForPeers()
	p.quiet()
}

func TestPicturesOfAnExample(t *testing.T) {
	if *pictures == "" {
		t.Skip("-pictures names no folder")
	}
	p := failedRun(t, staleStore, "StoresInSeqKV").open(desk)
	p.showsText("detail", "to the client")
	time.Sleep(3 * time.Second) // The dots settle.
	p.keep("example")
}
