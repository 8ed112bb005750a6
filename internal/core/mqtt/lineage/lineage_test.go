package lineage

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

const folder = "FFFFFFFF"

// after returns a lineage with more runs, whose names begin with a letter.
func after(l Lineage, letter string, runs int) Lineage {
	for range runs {
		l = l.With(fmt.Sprintf("%s%07d", letter, l.next()))
	}
	return l
}

func TestAStoredLineageIsRead(t *testing.T) {
	const stored = folder + " 7 AAAAAAAA,BBBBBBBB"
	want := Lineage{Folder: folder, First: 7, Runs: []string{"AAAAAAAA", "BBBBBBBB"}}
	if got, ok := Parse(stored); !ok || !reflect.DeepEqual(got, want) || want.String() != stored {
		t.Errorf("got %+v and %q", got, want)
	}
	for _, text := range []string{
		"", folder + " 7", folder + " 7 ", "x 7 AAAAAAAA", folder + " -1 AAAAAAAA", folder + " 18446744073709551615 AAAAAAAA", folder + " 7 A", folder + " 7 AAAA/#AA",
		stored + strings.Repeat(",AAAAAAAA", MaxRuns-1),
	} {
		if got, ok := Parse(text); ok {
			t.Errorf("%q is read as %+v", text, got)
		}
	}
}

func TestARunIsJudgedByAllThatTheSiteKnowsOfItsFolder(t *testing.T) {
	for _, runsBeforeCopy := range []int{1, 2, MaxRuns, 3 * MaxRuns} {
		image := after(Lineage{}, "O", runsBeforeCopy)
		original := after(image, "O", 1)
		clone := after(image, "C", 1)
		other := after(Lineage{}, "X", 1)
		for name, c := range map[string]struct {
			run, own Lineage
			recorded []Lineage
			want     Verdict
		}{
			"this run":                              {original, original, nil, Own},
			"an earlier run":                        {image, original, nil, Own},
			"a run before a long crash loop":        {image, after(image, "O", 2*MaxRuns), nil, Own},
			"a clone":                               {clone, original, []Lineage{original}, Clone},
			"a clone after many runs of this peer":  {clone, after(image, "O", MaxRuns), nil, Clone},
			"a clone that has run very often":       {after(image, "C", 2*MaxRuns), original, []Lineage{original}, Clone},
			"a clone of this running peer":          {clone, image, []Lineage{image}, Clone},
			"a clone in this site":                  {clone, original, []Lineage{original, clone}, Own},
			"a clone in this site, partitioned":     {after(clone, "C", 1), original, []Lineage{original, clone}, Undecided},
			"another peer":                          {original, other, []Lineage{original}, Own},
			"another peer without a record":         {original, other, nil, Undecided},
			"another peer with an outdated record":  {original, Lineage{}, []Lineage{image}, Undecided},
			"the clone of a peer that is off":       {clone, other, []Lineage{image}, Undecided},
			"the clone of a peer that has returned": {clone, other, []Lineage{original}, Clone},
		} {
			if got := Judge(c.run, c.own, c.recorded); got != c.want || len(c.run.Runs) > MaxRuns {
				t.Errorf("%s, copied after %d runs: got %d, want %d", name, runsBeforeCopy, got, c.want)
			}
		}
	}
}
