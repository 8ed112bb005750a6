//go:build planted

package check

import (
	"slices"
	"testing"

	"hearsay/internal/core/planted"
)

// landingSeeds is how many ordinary schedules .ci/simulations runs for a landing.
const landingSeeds = 1000

func TestPlantedBugsAreFoundByTheOrdinarySearch(t *testing.T) {
	defer planted.Plant(planted.None)
	for bug, rules := range map[planted.Bug][]string{
		planted.ForgetAbsent:      {"lost", "undone", "delayed"},
		planted.AckBeforeSync:     {"lost", "undone", "reverted", "stale", "twice"},
		planted.DeliverTwice:      {"twice"},
		planted.SwapDeliveries:    {"order"},
		planted.ConfirmOnTake:     {"undone", "delayed"},
		planted.AwaitBriefly:      {"lost", "undone", "delayed"},
		planted.TrustPartialTable: {"partial"},
		planted.SkipAfterKey:      {"lost", "undone", "delayed", "forgotten"},
		planted.AwaitAnyWorker:    {"delayed"},
		planted.ForgetKeys:        {"twice"},
	} {
		planted.Plant(bug)
		search := Search{Ordinary: true, From: 1, Seeds: landingSeeds, Least: 2, Most: 8, Enough: 1}
		found := search.Run().Found
		if len(found) == 0 || !slices.Contains(rules, found[0].Violation.Rule) {
			t.Errorf("%v: the search finds %v, want one of the rules %v", bug, found, rules)
			continue
		}
		t.Logf("%v is found in seed %d: %v", bug, found[0].Seed, found[0].Violation)
	}
}
