package topic

import (
	"slices"
	"testing"

	"hearsay/internal/core/wire"
)

var filters = []string{"#", "a", "a/#", "a/+", "a/b", "+/b", "+/+/c", "+", "/+", "b/#"}

func subscribed() *Tree[string] {
	var tree Tree[string]
	for _, filter := range filters {
		tree.Add(filter, filter)
	}
	return &tree
}

func matched(tree *Tree[string], topic string) (got []string) {
	tree.Match(topic, func(filter string) { got = append(got, filter) })
	slices.Sort(got)
	return got
}

func TestTheTreeAgreesWithTheFilters(t *testing.T) {
	tree := subscribed()
	for _, topic := range []string{"a", "a/b", "a/c", "a/b/c", "b", "/", "/a", "c/d/e/f"} {
		var want []string
		for _, text := range filters {
			filter, err := wire.ParseFilter(text)
			if err != nil {
				t.Fatal(err)
			}
			if filter.Match(topic) {
				want = append(want, text)
			}
		}
		slices.Sort(want)
		if got := matched(tree, topic); !slices.Equal(got, want) {
			t.Errorf("%s matches %q, want %q", topic, got, want)
		}
	}
}

func TestRemoveTakesOneSubscriberAndLeavesNoNode(t *testing.T) {
	tree := subscribed()
	tree.Add("a/b", "twice")
	tree.Add("a/b", "twice")
	for _, filter := range filters {
		tree.Remove(filter, filter)
	}
	if got := matched(tree, "a/b"); !slices.Equal(got, []string{"twice", "twice"}) {
		t.Errorf("a/b matches %q", got)
	}
	tree.Remove("a/b", "twice")
	tree.Remove("a/b", "twice")
	if !tree.Empty() {
		t.Error("nodes are left")
	}
}
