package scenarios_test

import "testing"

// The folder sim has what only the simulator can run, so that *.yaml beside it runs on every engine.
func TestFlooding(t *testing.T) { one(t, "sim/flooding.yaml", "sim", "") }
