package timing

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestALateArrivalIsNeverForgottenAndOnlyALimitOrItsAgeWidensIt(t *testing.T) {
	const s = time.Second
	rapid.Check(t, func(t *rapid.T) {
		limit := rapid.SampledFrom([]int{2, 3, 99}).Draw(t, "limit")
		aged := rapid.SampledFrom([]time.Duration{0, 20 * s}).Draw(t, "aged")
		all := NewLateArrivals()
		var added []LateArrival
		for range rapid.IntRange(1, 8).Draw(t, "arrivals") {
			l := LateArrival{Published: time.Duration(rapid.IntRange(0, 30).Draw(t, "published")) * s}
			l.Arrived = l.Published + time.Duration(rapid.IntRange(2, 9).Draw(t, "took"))*s
			added = append(added, l)
			all.Add(l, LongAgo, limit)
			if isNews, _ := all.Add(l, LongAgo, limit); isNews || len(all.recent) > limit {
				t.Fatalf("%v is news twice, or there are too many: %v", l, all.recent)
			}
			all.MergeOlderThan(aged)
		}
		for before := time.Duration(0); before <= 40*s; before += s {
			for after := before; after <= 40*s; after += s {
				within := func(slack time.Duration) bool {
					return slices.ContainsFunc(added, func(l LateArrival) bool { return l.Published-slack < before && l.Arrived+slack >= after })
				}
				got := all.Spans(before, after)
				exact := limit > len(added) && aged == 0
				if within(0) && !got || exact && got && !within(LateAfter) {
					t.Fatalf("%+v has one from before %v to after %v: %t", all, before, after, got)
				}
			}
		}
		if len(all.recent) > 0 && all.recent[0].Arrived < aged || all.older.Arrived >= aged {
			t.Fatalf("%+v is not divided at %v", all, aged)
		}
	})
}

func TestAtTheLimitTheClosestLateArrivalsBecomeOne(t *testing.T) {
	const m = time.Minute
	all := NewLateArrivals()
	for _, arrived := range []time.Duration{10 * m, 20 * m, 23 * m, 30 * m} {
		all.Add(LateArrival{arrived - m, arrived}, LongAgo, 3)
	}
	all.Add(LateArrival{28 * m, 31 * m}, LongAgo, 3) // it covers the last
	if want := []LateArrival{{9 * m, 10 * m}, {19 * m, 23 * m}, {28 * m, 31 * m}}; !slices.Equal(all.recent, want) {
		t.Errorf("it has %v, want %v", all.recent, want)
	}
}

func TestLateArrivalsOfOtherDaysDoNotAddUp(t *testing.T) {
	const day, limit = 24 * time.Hour, 16
	all := NewLateArrivals()
	for d := range 3 * limit {
		at := time.Duration(d) * day
		late := LateArrival{at, at + time.Minute}
		first, _ := all.Add(late, LongAgo, limit)
		second, _ := all.Add(late, LongAgo, limit)
		if !first || second {
			t.Fatalf("the late arrival of day %d is not news exactly once", d)
		}
	}
	for d := range 3 * limit {
		if at := time.Duration(d) * day; !all.RecentSpans(at+time.Second, at+time.Second) {
			t.Errorf("the late arrival of day %d is forgotten", d)
		}
	}
	if last := (3*limit - 1) * day; len(all.recent) > limit || all.RecentSpans(last-time.Hour, last-time.Minute) {
		t.Errorf("a message of an earlier day seems to have come on the last: %v", all.recent)
	}
}

// Peers save and send what All yields, so a table that is built from it must warn the same readers.
func TestAllLateArrivalsIncludeTheSummaryOfOlderOnes(t *testing.T) {
	const m = time.Minute
	all := NewLateArrivals()
	want := func(arrivals ...LateArrival) {
		t.Helper()
		if got := slices.Collect(all.All); !slices.Equal(got, arrivals) {
			t.Errorf("it yields %v, want %v", got, arrivals)
		}
	}
	want()
	first := LateArrival{1 * m, 2 * m}
	second := LateArrival{3 * m, 4 * m}
	third := LateArrival{5 * m, 6 * m}
	for _, l := range []LateArrival{first, second, third} {
		all.Add(l, LongAgo, 9)
	}
	want(first, second, third)
	all.MergeOlderThan(5 * m)
	want(third, LateArrival{first.Published, second.Arrived})
}
