package scenario

import (
	"slices"
	"strings"
	"testing"

	"hearsay/lab/internal/watch"
)

func simulate(t *testing.T, source string) *Result {
	t.Helper()
	sc := mustParse(t, source)
	return mustRun(t, sc, newEngine(t, sc, 1))
}

func TestLatencyCountsADeliveryToAPeerThatWasOff(t *testing.T) {
	res := simulate(t, `
name: a
peers: 3
data: true
steps: [wait: meshed, kill: 3, send: {from: 1, text: hello}, sleep: 5s, start: 3, wait: delivered]
expect: [latency: {at-most: 1s}, latency: {p50: 1s}, latency: {p95: 6s, max: 6s}]
`)
	if f := res.Verdict.Figures; f.LatencyMax < 5000 || f.LatencyMax > 6000 || f.LatencyP50 != f.LatencyMax {
		t.Errorf("the only message took five seconds, and the figures are %+v", f.Quality)
	}
	want := []Outcome{
		{"latency", "max within 1s", "max 5.0 s", false},
		{"latency", "p50 within 1s", "p50 5.0 s", false},
		{"latency", "p95 within 6s, max within 6s", "p95 5.0 s, max 5.0 s", true},
	}
	if !slices.Equal(res.Verdict.Expectations, want) {
		t.Errorf("the outcomes are %+v", res.Verdict.Expectations)
	}
}

func TestLatencyFailsIfTheSlowestDeliveriesAreNeverMade(t *testing.T) {
	res := simulate(t, `
name: a
peers: 3
steps: [wait: meshed, sleep: 1s, isolate: 3, send: {from: 1, count: 2}, sleep: 1s]
expect: [latency: {at-most: 1s}]
`)
	if o := res.Verdict.Expectations[0]; o.OK || !strings.HasSuffix(o.Got, "but 2 deliveries never made") {
		t.Errorf("the outcome is %+v", o)
	}
}

func TestALatencyWithoutALimitIsRefused(t *testing.T) {
	for claim, want := range map[string]string{
		"50ms": "has no limit", "{}": "has no limit", "{p99: 1s}": "p99", "{p95: 50}": "with its unit", "{max: 1s, at-most: 2s}": "mean the same",
	} {
		_, err := Parse("a.yaml", []byte("name: a\npeers: 2\nsteps: [send: {count: 1}]\nexpect: [latency: "+claim+"]"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("latency: %s: %v, want %q", claim, err, want)
		}
	}
}

func TestThePictureDuringHasTheFault(t *testing.T) {
	down := func(p watch.PeerView) bool { return !p.Alive }
	for _, test := range []struct {
		steps string
		hit   func(watch.PeerView) bool
		want  int
	}{
		{"blackout: all", down, 4},
		{"restart: 2", down, 1},
		{"restart: {peers: all, rolling: true}", down, 1},
		{"delay: 10ms, sleep: 1s, kill: 4, sleep: 1s, start: 4", down, 1},
		{"delay: 10ms 2, sleep: 1s, heal: all", func(p watch.PeerView) bool { return len(p.Faults) > 0 }, 1},
		{"pause: 2, resume: 2", func(p watch.PeerView) bool { return p.Paused }, 1},
	} {
		res := simulate(t, "name: a\npeers: 4\nsteps: [wait: meshed, "+test.steps+", wait: meshed]\nexpect: [meshed: {within: 10s}]")
		if res.During == nil {
			t.Errorf("%s: there is no picture", test.steps)
			continue
		}
		hit := slices.DeleteFunc(res.During.Peers, func(p watch.PeerView) bool { return !test.hit(p) })
		if len(hit) != test.want {
			t.Errorf("%s: it shows the fault at %d peers, want %d", test.steps, len(hit), test.want)
		}
	}
}
