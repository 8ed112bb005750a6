package timing

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestADoubtIsNewsOnlyBeyondTheToleranceOfAKnownOne(t *testing.T) {
	const m = time.Minute
	known := Doubt{Until: m, By: m, Latest: 2 * m}
	for other, want := range map[Doubt]int{ // The number of doubts afterward, or 0 if the doubt is not news.
		{m + DateError, m, 2*m + DateError}: 0,
		{m + DateError + 1, m, 2 * m}:       1,
		{m, m, 2*m + DateError + 1}:         1,
		{m, m + 1, 2 * m}:                   1,
		{0, m + 1, 2 * m}:                   2,
		{m, m + 1, m}:                       2,
	} {
		all := Doubts{[]Doubt{known}}
		isNews, _ := all.Add(other, 0, 3)
		if isNews != (want > 0) || len(all.list) != max(want, 1) || all.list[0].Until > all.list[len(all.list)-1].Until {
			t.Errorf("%+v is news: %t, and leaves %+v", other, isNews, all.list)
		}
	}
	all := Doubts{[]Doubt{known}}
	if !all.Concern(m+Slack) || all.Concern(m+Slack+1) || all.Latest(m+Slack) != 2*m || new(Doubts).Concern(0) {
		t.Error("a doubt does not apply exactly up to the slack after its time")
	}
}

func TestAFullListMergesTheTwoDoubtsThatDifferLeastForTheirAge(t *testing.T) {
	const m = time.Minute
	var all Doubts
	for i, d := range []Doubt{{-9 * m, 40 * m, 31 * m}, {-8 * m, 20 * m, 12 * m}, {-7 * m, 18 * m, 11 * m}, {50 * m, m, 51 * m}} {
		if _, merged := all.Add(d, time.Hour, 3); merged != (i == 3) {
			t.Errorf("after %d doubts, two were merged: %t", i+1, merged)
		}
	}
	if want := []Doubt{{-9 * m, 40 * m, 31 * m}, {-7 * m, 20 * m, 12 * m}, {50 * m, m, 51 * m}}; !slices.Equal(all.list, want) {
		t.Errorf("the doubts are %+v, want %+v", all.list, want)
	}
}

func TestMergedDoubtsCoverAllThatWereAdded(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		minutes := func(name string) time.Duration {
			return time.Duration(rapid.IntRange(0, 50).Draw(t, name)) * time.Minute
		}
		var all Doubts
		var added []Doubt
		for range rapid.IntRange(1, 12).Draw(t, "doubts") {
			until := -minutes("until")
			d := Doubt{Until: until, Latest: until}.After(minutes("outage"))
			added = append(added, d)
			all.Add(d, time.Hour, 3)
		}
		published := -minutes("published")
		for _, d := range added {
			if alone := (&Doubts{[]Doubt{d}}).Latest(published); all.Latest(published) < alone || len(all.list) > 3 {
				t.Fatalf("%+v gives %v, and %+v gives %v", d, alone, all.list, all.Latest(published))
			}
		}
	})
}
