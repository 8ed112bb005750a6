package timing

import (
	"testing"
	"time"
)

func TestASuspicionIsNewsOnlyBeyondTheToleranceOfAKnownOne(t *testing.T) {
	const m = time.Minute
	known := Suspicion{From: m, Until: 2 * m, Arrived: 3 * m}
	for other, want := range map[Suspicion]int{
		{From: m - ClockTolerance, Until: 2*m + DateError, Arrived: 3*m + LateAfter}: 1,
		{From: m - ClockTolerance - 1, Until: 2 * m, Arrived: 2 * m}:                 2,
		{From: m, Until: 2*m + DateError + 1, Arrived: 3 * m}:                        2,
		{From: m, Until: 2 * m, Arrived: 3*m + LateAfter + 1}:                        2,
	} {
		var all Suspicions
		all.Add(known, 3)
		all.Add(other, 3)
		if list := all.All(); len(list) != want || list[0].Arrived > list[want-1].Arrived {
			t.Errorf("%+v leaves %+v", other, list)
		}
	}
}
