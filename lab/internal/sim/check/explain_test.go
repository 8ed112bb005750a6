package check

import (
	"strings"
	"testing"

	"hearsay/lab/internal/sim"
)

// Runs come one after another, with other bugs, and each has its own schedule.
func TestFileNames(t *testing.T) {
	f := Found{Seed: 9, Violation: &sim.Violation{Rule: "whole"}}
	a, b, c := f.fileName("", "peers 3"), f.fileName("", "peers 4"), f.fileName("never-bridge", "peers 3")
	if a == b || a == c || a != f.fileName("", "peers 3") || !strings.HasPrefix(c, "hearsay-never-bridge-seed-9-whole-") {
		t.Errorf("schedules are called %s, %s and %s", a, b, c)
	}
}
