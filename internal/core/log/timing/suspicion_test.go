package timing

import (
	"slices"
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

func TestAtTheLimitTheTwoOldestSuspicionsBecomeOne(t *testing.T) {
	oldest := Suspicion{From: minute, Until: 2 * minute, Arrived: 10 * minute, Redated: true}
	second := Suspicion{From: 3 * minute, Until: 4 * minute, Arrived: 11 * minute}
	newest := Suspicion{From: 5 * minute, Until: 6 * minute, Arrived: 12 * minute}
	var all Suspicions
	for _, s := range []Suspicion{newest, second, oldest} {
		if isNews, merged := all.Add(s, 2); !isNews || merged != (s == oldest) {
			t.Errorf("%+v is news: %t, and causes a merge: %t", s, isNews, merged)
		}
	}
	if isNews, merged := all.Add(second, 2); isNews || merged {
		t.Errorf("a merged suspicion is news: %t, and causes a merge: %t", isNews, merged)
	}
	if want := []Suspicion{{From: minute, Until: 4 * minute, Arrived: 11 * minute}, newest}; !slices.Equal(all.All(), want) {
		t.Errorf("the list is %+v, want %+v", all.All(), want)
	}
}

func TestPendingSuspicionsAreTakenOnceAndAsOne(t *testing.T) {
	var all Suspicions
	all.AddPending(Suspicion{From: minute, Until: 2 * minute, Arrived: 6 * minute, Redated: true})
	all.AddPending(Suspicion{From: 3 * minute, Until: 4 * minute, Arrived: 5 * minute, Redated: true})
	want := Suspicion{From: minute, Until: 4 * minute, Arrived: 6 * minute, Redated: true}
	if got, ok := all.TakePending(); !ok || got != want {
		t.Errorf("the pending suspicion is %+v, want %+v", got, want)
	}
	if got, ok := all.TakePending(); ok {
		t.Errorf("%+v is still pending", got)
	}
}
