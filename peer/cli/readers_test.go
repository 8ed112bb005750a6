package cli

import (
	"testing"

	"hearsay/peer/node"
)

func TestTheMembersOfAGroupFollowItsRow(t *testing.T) {
	got := string(readersTable([]node.Reader{
		{
			Name: "bridge/site@cloud:1883", Group: true, Bridge: true, Shards: 1, Peer: "hall", Connected: true, Filters: []string{"up/#"},
			Waiting: 7, LagMS: 9000, LastError: "refused\n\x1b[2J", LastErrorMS: 2000, Failing: true,
			Members: []node.GroupMember{{Peer: "hall", Shards: []int{0}}, {Peer: "till"}},
		},
		{Name: "print", Group: true, Shards: 12, Peer: "till", Connected: true, Members: []node.GroupMember{{Peer: "till", Label: "laser", Shards: []int{0, 6}}}},
		{Name: "siren", Peer: "gate", OutOfReach: true},
	}))
	const want = `NAME                    KIND    PEER  STATE         WAITING  LAG  FILTERS     LAST ERROR
bridge/site@cloud:1883  bridge  hall  failing       7        9s   up/#        2s ago: refused\n\x1b[2J
  -                     member  hall  working       -        -    -           -
  -                     member  till  standby       -        -    -           -
print                   group   till  connected     0        0s   (all)       -
  laser                 member  till  working       -        -    shards 0 6  -
siren                   reader  gate  out of reach  0        0s   (all)       -
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
}
