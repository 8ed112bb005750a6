package report

import (
	"strings"
	"testing"

	"hearsay/lab/internal/scenario"
)

const cutStory = `
name: a
peers: 4
steps: [wait: meshed, send: {rate: 5/s}, isolate: 4, sleep: 5s, heal: all, wait: meshed, sleep: 500ms]
expect: [lost: 0]
`

// asForeign leaves of a run what peers of another system tell. While only the first one runs, the mesh counts as whole.
func asForeign(res *scenario.Result) {
	res.Verdict.Engine = "docker"
	res.Verdict.Counters = nil
	for i := range res.Marks {
		res.Marks[i].Meshed = -1
	}
	for i, s := range res.Samples {
		res.Samples[i] = scenario.Sample{At: s.At, Living: s.Living, Parts: s.Living, Meshed: i == 0, Said: s.Said, Heard: s.Heard}
	}
}

func TestAForeignReportLeavesOutWhatTheLabCannotKnow(t *testing.T) {
	for name, image := range map[string]string{"today": "chat:1", "of release 0.4": ""} {
		t.Run(name, func(t *testing.T) {
			d := runOf(t, cutStory, func(res *scenario.Result) {
				asForeign(res)
				res.Verdict.Image = image
				res.Verdict.Foreign = image != ""
			})
			page := readFile(t, d.Dir, fileReport)
			wantInOrder(t, page, image, "peers of another system", "Delivered", "Slowest delivery")
			for _, unknown := range []string{"whole", "No peer has counted", "Hops", "Links between peers", ">links<", "rmr", "healed_ms", ">trace<"} {
				if strings.Contains(page, unknown) {
					t.Errorf("the page has %q", unknown)
				}
			}
		})
	}
}

func TestAHealThatPeersOutranHasNoTimeOfZero(t *testing.T) {
	d := runOf(t, cutStory, func(res *scenario.Result) { res.Marks[2].Meshed = 0 })
	if got, want := d.steps()[2].Outcome, "the mesh was whole as soon as the step was done"; got != want {
		t.Errorf("it says %q, want %q", got, want)
	}
}

func TestHealedAndTheSlowestRecoverySayWhyTheyDiffer(t *testing.T) {
	d := runOf(t, strings.Replace(cutStory, "sleep: 5s", "kill: 1, sleep: 5s", 1), func(res *scenario.Result) {
		res.Marks[2].Meshed /= 2
	})
	wantInOrder(t, d.recovery().Text, "until", "recovered from “isolate 4”", "only in healed_ms")
	var text strings.Builder
	if err := (Comparison{A: d, B: d}).Text(&text); err != nil {
		t.Fatal(err)
	}
	wantInOrder(t, text.String(), "healed_ms", "even if other steps ran in between", "flowed_ms")
}
