package plumtree

import (
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestTheGraftDelayGrowsOnlyInALongSeriesOfGraftsAndRecovers(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		pause := time.Duration(rapid.IntRange(1, 12).Draw(t, "pause")) * graftBreak / 8
		grafts := rapid.IntRange(1, 200).Draw(t, "grafts")
		var d graftDelay
		d.reset()
		now := time.Hour
		for i := range grafts {
			now += pause
			before := d.at(now)
			d.onGraft(now)
			slow := pause <= graftBreak && time.Duration(i)*pause > brokenFor
			got := d.at(now)
			if (got > graftDelayMin) != slow || got != before && got != min(2*before+slowStep, graftDelayMax) {
				t.Fatalf("graft %d changes the delay from %v to %v", i, before, got)
			}
		}
		if later := d.at(now + delayHalfLife); later-graftDelayMin != (d.at(now)-graftDelayMin)/2 {
			t.Fatalf("%v falls to %v in a half-life", d.at(now), later)
		}
		d.reset()
		d.onGraft(now + pause)
		if got := d.at(now + pause); got != graftDelayMin {
			t.Fatalf("after a reset the delay is %v", got)
		}
	})
}
