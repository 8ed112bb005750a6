package topic

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
)

func TestSetAndTreeAgreeWithGeneratedFilters(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(names ...string) string {
		levels := make([]string, 1+random.IntN(4))
		for i := range levels {
			levels[i] = names[random.IntN(len(names))]
		}
		return strings.Join(levels, "/")
	}
	var set Set[wire.Filter]
	var tree Tree[string]
	for range 3000 {
		filter, err := wire.ParseFilter(draw("", "a", "a!", "a0", "+", "#"))
		topic := draw("", "a", "a!", "a0", "b")
		if err != nil || topic == "" {
			continue
		}
		if set.Add(filter) {
			tree.Add(filter.String(), filter.String())
		} else {
			set.Remove(filter.String())
			tree.Remove(filter.String(), filter.String())
		}
		var want, got []string
		for _, f := range set.All() {
			if f.Match(topic) {
				want = append(want, f.String())
			}
		}
		set.Match(topic, func(f wire.Filter) { got = append(got, f.String()) })
		slices.Sort(got)
		if inTree := matched(&tree, topic); !slices.Equal(got, want) || !slices.Equal(inTree, want) {
			t.Fatalf("%q matches %q in the set and %q in the tree, want %q", topic, got, inTree, want)
		}
	}
}
