package scenario

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestAnInterruptedRunJudgesOnlyWhatIsEstablished(t *testing.T) {
	sc := mustParse(t, `
name: a
peers: 4
options: {retain: 5s}
steps: [wait: meshed, sleep: 1s, isolate: 4, send: {from: 1, count: 3}, sleep: 8s, send: {from: 1, count: 5}, sleep: 1s, heal: all, sleep: 9s]
expect: [lost: 0, expired: 0, duplicated: 0, reliability: {at-least: 99%}]
`)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	stopAtHeal := func(_ time.Duration, text string) {
		if strings.HasPrefix(text, "heal") {
			cancel()
		}
	}
	res, err := Run(ctx, sc, newEngine(t, sc, 1), Config{Seed: 1, Progress: stopAtHeal})
	if err != nil {
		t.Fatal(err)
	}
	v := res.Verdict
	if f := v.Figures; f.Lost != 0 || f.Pending != 5 || f.Expired != 3 || len(res.Wrong) > 0 {
		t.Errorf("the figures are %+v, and wrong is %q", f, res.Wrong)
	}
	if !v.Failed() || !slices.Equal(failures(res), []string{"steps", "expired"}) || !slices.Equal(v.Unjudged, []string{"lost", "duplicated", "reliability"}) {
		t.Errorf("the verdict is %+v", v)
	}
}
