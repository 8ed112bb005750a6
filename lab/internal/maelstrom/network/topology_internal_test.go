package network

import (
	"testing"

	"hearsay/internal/quantity"
)

func TestTopologies(t *testing.T) {
	for topology, want := range map[Topology]string{
		"grid": "2,4/1,3,5/2/1,5/2,4", "line": "2/1,3/2,4/3,5/4", "total": "2,3,4,5/1,3,4,5/1,2,4,5/1,2,3,5/1,2,3,4",
		"tree": "2,3/1,4,5/1/2/2", "tree3": "2,3,4/1,5/1/1/2", "tree4": "2,3,4,5/1/1/1/1",
	} {
		var all [][]int
		for node := 1; node <= 5; node++ {
			all = append(all, topology.neighbors(node, 5))
		}
		if got := quantity.Groups(all); got != want {
			t.Errorf("%s is %s, want %s", topology, got, want)
		}
	}
}
