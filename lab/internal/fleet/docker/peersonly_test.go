package docker

import (
	"testing"

	"github.com/stretchr/testify/require"

	"hearsay/lab/internal/fleet"
)

func TestTheModelLearnsOnlyOfFaultsThatConcernTheMesh(t *testing.T) {
	const visitor = fleet.FirstVisitor
	others := []int{3, 4} // The peers are 1 and 2.
	var view peersView
	for i, step := range []struct {
		did, want fleet.Fault // A zero want means that the model is not told.
	}{
		{did: fleet.Of(fleet.Kill, 3)},
		{did: fleet.Of(fleet.Kill, 2, 4), want: fleet.Of(fleet.Kill, 2)},
		{did: fleet.Split([]int{1, 2, 3}, []int{4})},
		{did: fleet.Of(fleet.Heal)},
		{did: fleet.Split([]int{3}, []int{4}, []int{2}), want: fleet.Split(nil, []int{2})},
		{did: fleet.Split([]int{1, 2}, []int{4}), want: fleet.Split([]int{1, 2}, []int{4})},
		{did: fleet.Of(fleet.Heal), want: fleet.Of(fleet.Heal)},
		{
			did:  fleet.Fault{Kind: fleet.Isolate, Peers: []int{4}, Beside: map[int]int{visitor: 4, visitor + 1: 2}},
			want: fleet.Fault{Kind: fleet.Isolate, Peers: []int{visitor}, Beside: map[int]int{visitor + 1: 2}},
		},
	} {
		got, concerns := view.reduce(step.did, others)
		require.Equal(t, step.want.Kind != "", concerns, "step %d", i)
		if concerns {
			require.Equal(t, step.want, got, "step %d", i)
		}
	}
}
