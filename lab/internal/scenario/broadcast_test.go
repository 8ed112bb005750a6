package scenario_test

import (
	"errors"
	"strings"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/lab/internal/engine"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/scenario"
)

func parseSwitching(steps, expect string) (*scenario.Scenario, error) {
	return scenario.Parse("a.yaml", []byte("name: a\npeers: 8\nsteps: [wait: meshed, sleep: 3s, "+steps+"]\nexpect: ["+expect+"]\n"))
}

func runSwitching(t *testing.T, seed uint64, steps, expect string) []scenario.Outcome {
	t.Helper()
	sc, err := parseSwitching(steps, expect)
	if err != nil {
		t.Fatal(err)
	}
	e, err := engine.New(t.Context(), sc.Engine("sim", seed))
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	res, err := scenario.Run(t.Context(), sc, e, scenario.Config{Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	return res.Verdict.Expectations
}

func TestCopiesAreJudgedForEachBroadcast(t *testing.T) {
	got := runSwitching(t, 1, "send, sleep: 2s, broadcast: flood, sleep: 2s, broadcast: plumtree, sleep: 2s",
		"copies: {with: flood, at-least: 3}, copies: {at-most: 1.05}, copies: {with: flood, at-most: 2}, copies: {at-least: 2}")
	for i, want := range []bool{true, true, false, false} {
		if got[i].OK != want {
			t.Errorf("%+v, want ok = %v", got[i], want)
		}
	}
}

func TestCopiesOfABroadcastThatWasNeverUsedFail(t *testing.T) {
	got := runSwitching(t, 1, "send, sleep: 1s", "copies: {with: flood, at-most: 9}")[0]
	if got.OK || !strings.Contains(got.Got, "never measured") {
		t.Errorf("%+v", got)
	}
}

func TestSwitchingDuringFaultsLosesNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	const steps = `send: {rate: 50/s}, sleep: 1s, pause: 2, broadcast: flood, sleep: 1s, resume: 2, delay: 20ms±10ms, kill: 3, sleep: 1s,
  broadcast: plumtree, partition: half, sleep: 1s, broadcast: flood, start: 3, sleep: 4s, heal: all, broadcast: plumtree, sleep: 2s`
	for seed := range testkit.Seeds(1, 5) {
		for _, got := range runSwitching(t, seed, steps, "lost: 0, duplicated: 0, out-of-order: 0") {
			if !got.OK {
				t.Errorf("seed %d: %+v", seed, got)
			}
		}
	}
}

func TestBadBroadcastsAreExplained(t *testing.T) {
	for _, c := range []struct{ steps, expect, want string }{
		{"send, broadcast: gossip", "lost: 0", `"gossip" is not a broadcast mode; write it as plumtree or flood`},
		{"send", "copies: {with: flood}", "copies has no limit"},
		{"send", "copies: {at-least: 3, at-most: 2}", "at-least is above at-most"},
	} {
		_, err := parseSwitching(c.steps, c.expect)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s, %s: %v, want %s", c.steps, c.expect, err, c.want)
		}
	}
}

// oneBroadcast hides that a fleet can switch.
type oneBroadcast struct{ fleet.Fleet }

func TestOnlySimulatedPeersFlood(t *testing.T) {
	sc, err := parseSwitching("send, broadcast: flood", "lost: 0")
	if err != nil {
		t.Fatal(err)
	}
	err = sc.Can(oneBroadcast{})
	if !errors.Is(err, fleet.ErrCannot) || !strings.HasPrefix(err.Error(), "a.yaml:3: ") {
		t.Errorf("a step: %v", err)
	}
	_, err = engine.New(t.Context(), engine.Config{Name: "local", Flags: map[string]string{"broadcast": "flood"}})
	if !errors.Is(err, fleet.ErrOneBroadcast) {
		t.Errorf("an option: %v", err)
	}
}
