package site

import (
	"slices"
	"testing"

	"hearsay/peer/node"
)

func TestMembersWarnsOnceOfAMachineWithAnotherKey(t *testing.T) {
	other := node.Warning{Cause: "flapping", Text: "links are flapping"}
	locked := node.Warning{Cause: "locked-out", Text: "the machine c has left this mesh"}
	members := []node.Member{{Warnings: []node.Warning{other}}, {Warnings: []node.Warning{other, locked}}, {Warnings: []node.Warning{locked}}}
	if got := lockedOut(members); !slices.Equal(got, []node.Warning{locked}) {
		t.Errorf("it warns of %v", got)
	}
	if got := lockedOut(members[:1]); got != nil {
		t.Errorf("without such a machine it warns of %v", got)
	}
}
