//go:build planted

package check

import (
	"slices"
	"testing"

	"hearsay/internal/core/planted"
)

func TestPlantedBugsAreFoundByTheOrdinarySearch(t *testing.T) {
	defer planted.Plant(planted.None)
	for bug, rules := range map[planted.Bug][]string{
		planted.ForgetAbsent:   {"lost", "undone"},
		planted.AckBeforeSync:  {"lost", "undone", "reverted"},
		planted.DeliverTwice:   {"twice"},
		planted.SwapDeliveries: {"order"},
		planted.ConfirmOnTake:  {"undone"},
	} {
		planted.Plant(bug)
		search := Search{Ordinary: true, From: 1, Seeds: within, Least: 2, Most: 8, Enough: 1}
		found := search.Run().Found
		if len(found) == 0 || !slices.Contains(rules, found[0].Violation.Rule) {
			t.Errorf("%v: the search finds %v, want one of the rules %v", bug, found, rules)
			continue
		}
		t.Logf("%v is found in seed %d: %v", bug, found[0].Seed, found[0].Violation)
	}
}
