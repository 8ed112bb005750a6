package scenario

import (
	"testing"

	"hearsay/lab/internal/engine"
)

// simulated runs a scenario on the simulator.
func simulated(t *testing.T, sc *Scenario, seed uint64) *Result {
	t.Helper()
	e, err := engine.New(t.Context(), sc.Engine("sim", seed))
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	res, err := Run(t.Context(), sc, e, Config{Seed: seed, Version: "test"})
	if err != nil {
		t.Fatal(err)
	}
	return res
}
