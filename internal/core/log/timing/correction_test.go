package timing

import (
	"testing"
	"time"
)

func TestALongerDowntimeAdvancesEachRestoredClockOnce(t *testing.T) {
	var c Correction
	c.Restored(Clock{ID: 2, Zero: -time.Hour})
	if !c.Lengthen(2*minute) || c.Lengthen(2*minute) || c.Lengthen(minute) || c.Longer() != 2*minute {
		t.Fatalf("the downtime is longer by %v, or a known correction is news", c.Longer())
	}
	for name, reading := range map[string]struct {
		clock Clock
		want  time.Duration
	}{
		"the restored reading":          {Clock{ID: 2, Zero: -time.Hour}, -62 * minute},
		"a reading that a jump has met": {Clock{ID: 2, Zero: -62 * minute}, -62 * minute},
		"a neighbor's higher reading":   {Clock{ID: 2, Zero: -2 * time.Hour}, -2 * time.Hour},
		"a clock that was not restored": {Clock{ID: 3, Zero: -time.Hour}, -time.Hour},
	} {
		if got := c.Apply(reading.clock); got.Zero != reading.want {
			t.Errorf("%s is saved with the zero %v, want %v", name, got.Zero, reading.want)
		}
	}
}
