package report

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/lab/internal/scenario"
)

func runOf(t *testing.T, source string, change func(*scenario.Result)) *Data {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "run")
	write(t, dir, 1, source, change)
	d, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// wantInOrder wants a text to have these pieces, one after the other.
func wantInOrder(t *testing.T, text string, pieces ...string) {
	t.Helper()
	for _, piece := range pieces {
		_, rest, found := strings.Cut(text, piece)
		if !found {
			t.Fatalf("%q is missing, or comes too early, of %q", piece, pieces)
		}
		text = rest
	}
}

func TestThePageLeadsWithTheResult(t *testing.T) {
	dir, _ := copied(t)
	wantInOrder(t, readFile(t, dir, fileReport),
		"All 4 expectations came true",
		"partition 1,2/3,4,5", "each side was whole after", ">heal<", "the mesh was whole after", `class="prompt"`, `class="late"`,
		"Delivered", "100 %", "None came twice", "Slowest delivery", "Slowest recovery", "until each side was whole", "Copies", "Hops",
		"Expectations", "Pictures", "cut: peers 1,2 | peers 3,4,5", "ldh_mean")
}

func TestTheTimelineTellsOfACutThatEndedUnnoticed(t *testing.T) {
	d := runOf(t, `
name: a
peers: 4
steps: [wait: meshed, isolate: 4, sleep: 1s, heal: all, wait: meshed]
expect: [meshed: {within: 10s}]
`, nil)
	if got, want := d.steps()[1].Outcome, "each side was not whole before “heal”"; got != want {
		t.Errorf("it says %q, want %q", got, want)
	}
	if h := d.delivery(); h.Text != "No message was sent." {
		t.Errorf("of no message it says %+v", h)
	}
}

func TestTheTimelineTellsOfLossThatBreaksLinks(t *testing.T) {
	d := runOf(t, "name: a\npeers: 4\nsteps: [wait: meshed, loss: 100% 4, sleep: 6s, heal: all]\nexpect: [meshed: {within: 20s}]", nil)
	if got := d.steps()[1].Outcome; got != "links broke later" {
		t.Errorf("it says %q", got)
	}
}

func TestTheLatencyOfAnEarlierReleaseIsCorrected(t *testing.T) {
	d := runOf(t, `
name: a
peers: 3
data: true
steps: [wait: meshed, kill: 3, send: {from: 1, text: hello}, sleep: 5s, start: 3, wait: delivered]
expect: [lost: 0]
`, func(res *scenario.Result) {
		res.Verdict.Figures.LatencyP50 = 0.2
		res.Verdict.Figures.LatencyMax = 0.2
	})
	if h := d.latency(); h.Value != "5.0 s" || h.Text != "One message reached all peers, in 5.0 s." || d.Verdict.Figures.LatencyMax != 0.2 {
		t.Errorf("it says %+v of the verdict %+v", h, d.Verdict.Figures)
	}
}

func TestCompareShowsWhatFloodingCostsUnderDelayAndLoss(t *testing.T) {
	run := func(broadcast string) *Data {
		return runOf(t, `
name: a
peers: 8
options: {broadcast: `+broadcast+`}
steps: [wait: meshed, delay: 20ms, loss: 2%, sleep: 3s, send: {from: all, rate: 20/s, count: 60}, wait: delivered]
expect: [lost: 0]
`, nil)
	}
	c := Comparison{run("plumtree"), run("flood")}
	line, err := json.Marshal(c.Object())
	if err != nil {
		t.Fatal(err)
	}
	var o Compared
	if err := json.Unmarshal(line, &o); err != nil {
		t.Fatal(err)
	}
	if tree, flood := o.A.Cost, o.B.Cost; tree.Copies < 1 || flood.Copies < 2*tree.Copies || flood.HopsMean < 1 || flood.HopsMean >= tree.HopsMean {
		t.Errorf("the tree costs %+v, and flooding %+v", tree, flood)
	}
	var text strings.Builder
	if err := c.Text(&text); err != nil {
		t.Fatal(err)
	}
	wantInOrder(t, text.String(), "  copies ", "%", "  hops_mean ", "  latency_ms_p50", "B against A: median latency", "copies for each delivery", "hops")

	// Nothing broke, so nothing healed.
	if c.A.Verdict.Figures.HealedMS >= 0 || c.A.recovery().Text != "No step broke a link." || strings.Contains(readFile(t, c.A.Dir, fileReport), "did recovery take") {
		t.Errorf("it tells of a recovery: %+v", c.A.recovery())
	}
	wantInOrder(t, c.A.Topology["during"], "delay 20ms: all peers", "loss 2%: all peers")
}
