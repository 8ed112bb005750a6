package position

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestTheShortcutForOneGroupChangesNoText(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	same := func(a, b group) bool { return a.marks == b.marks && a.published.UnixMilli() == b.published.UnixMilli() }
	for range 2000 {
		f := Fields{ClockZero: time.Unix(1000, 0), Grain: time.Duration(random.IntN(3)) * time.Second}
		published := f.ClockZero.Add(time.Duration(random.IntN(4000)-2000) * time.Millisecond)
		for range DatedFrom + random.IntN(GroupSize) {
			published = published.Add(time.Duration(random.IntN(5000)) * time.Microsecond)
			f.Marks = append(f.Marks, Mark{Published: published})
		}
		if random.IntN(4) == 0 {
			f.Marks = append(f.Marks, Mark{Published: Forever})
		}
		if got, want := f.groups(), f.mergedGroups(); !slices.EqualFunc(got, want, same) {
			t.Fatalf("the groups are %v, want %v", got, want)
		}
	}
}
