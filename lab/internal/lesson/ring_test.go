package lesson

import (
	"slices"
	"testing"

	"hearsay/lab/internal/watch"
)

func TestOnlyOneRingOfAllPeersHasAnOrder(t *testing.T) {
	for name, c := range map[string]struct {
		links [][2]int
		want  []int
	}{
		"a ring":          {[][2]int{{4, 1}, {1, 2}, {3, 5}, {2, 3}, {5, 4}}, []int{1, 2, 3, 5, 4}},
		"no links":        {},
		"a chain":         {links: [][2]int{{1, 2}, {2, 3}}},
		"a further link":  {links: [][2]int{{1, 2}, {2, 3}, {3, 4}, {4, 1}, {2, 4}}},
		"two small rings": {links: [][2]int{{1, 2}, {2, 3}, {3, 1}, {4, 5}, {5, 6}, {6, 4}}},
	} {
		var links []watch.Link
		for _, l := range c.links {
			links = append(links, watch.Link{From: l[0], To: l[1]})
		}
		if got := ring(links); !slices.Equal(got, c.want) {
			t.Errorf("%s has the order %v, want %v", name, got, c.want)
		}
	}
}
