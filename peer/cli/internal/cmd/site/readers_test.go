package site

import (
	"strings"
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
	const want = `NAME                    KIND    PEER  STATE         WAITING  LAG  FILTERS  SHARDS  LAST ERROR
bridge/site@cloud:1883  bridge  hall  failing       7        9s   up/#     -       2s ago: refused\n\x1b[2J
  hall                  member  hall  down          -        -    -        -       -
  till                  member  till  standby       -        -    -        -       -
print                   group   till  connected     0        0s   (all)    -       -
  laser                 member  till  working       -        -    -        0 6     -
siren                   reader  gate  out of reach  0        0s   (all)    -       -
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestARemovalSaysWhatItEnds(t *testing.T) {
	for want, r := range map[string]node.Reader{
		`"x" is removed, and so nothing gets the message that waited for it`:                    {MQTT: true, Waiting: 1},
		"it reappears with that peer; otherwise nothing gets the 2 messages that waited for it": {Group: true, OutOfReach: true, Waiting: 2},
		"it reappears with that peer": {OutOfReach: true, Waiting: 2},
		"":                            {Waiting: 2},
	} {
		r.Name = "x"
		if got := removalText(&r); !strings.HasSuffix(got, want) || (got == "") != (want == "") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAForgottenMachineLeavesItsReaders(t *testing.T) {
	list := []node.Reader{{Name: "billing", Peer: "till"}, {Name: "panel", Peer: "till", MQTT: true}, {Name: "siren", Peer: "gate"}, {Name: "moved", Peer: "till", Connected: true}}
	if got := leftBehind(list, "till"); !strings.Contains(got, `(2, such as "billing")`) || !strings.Contains(got, "readers --remove") {
		t.Errorf("got %q", got)
	}
	if got := leftBehind(list, "hall"); got != "" {
		t.Errorf("got %q", got)
	}
}

func TestTheTableShowsAFilterWithoutAMemberAndTheErrorOfAStandby(t *testing.T) {
	got := string(readersTable([]node.Reader{{
		Name: "g", Group: true, Shards: 1, Peer: "a", Connected: true, Filters: []string{"o/#"}, UnreadFilters: []string{"r/#"}, UnreadWaiting: 2,
		Members: []node.GroupMember{{Peer: "b", LastError: "no database", LastErrorMS: 3000}},
	}}))
	const want = `NAME  KIND    PEER  STATE      WAITING  LAG  FILTERS                               LAST ERROR
g     group   a     connected  0        0s   o/#; no member reads r/# (2 waiting)  -
  b   member  b     standby    -        -    -                                     3s ago: no database
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
}

func TestTheTableSaysForWhichPeerAMemberStandsBy(t *testing.T) {
	got := string(readersTable([]node.Reader{{
		Name: "g", Group: true, Shards: 1, Peer: "plc", Connected: true, Members: []node.GroupMember{{Peer: "plc", WaitsFor: "vision"}},
	}}))
	const want = `NAME   KIND    PEER  STATE      WAITING  LAG  FILTERS  LAST ERROR
g      group   plc   connected  0        0s   (all)    -
  plc  member  plc   standby    -        -    -        its peer no longer has the oldest jobs, so it waits for a member at vision, which has them
`
	if got != want {
		t.Errorf("got\n%s", got)
	}
}
