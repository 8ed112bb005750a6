package group

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/wire"
)

func TestAMemberIsListedOnceAfterItsPeerHasRestarted(t *testing.T) {
	_, a, _ := newSite(t)
	w := a.join(Options{Label: "pid 7"})
	for _, run := range []wire.Origin{a.self.ID + "0", "00000000000000000000000000000000.1", "ffffffffffffffffffffffffffffffff.1"} {
		for label, want := range map[string]int{"pid 7": 1, "pid 8": 2} {
			killed := token{ID: "killed", Label: label, Shards: 1, Holds: 1}
			left := presence.Token{Name: Key("g"), Data: killed.data(), Origin: run, PeerName: a.self.Name}
			members := List(a.values(), append(a.presence.Tokens(), left))[0].Members
			if len(members) != want || !slices.ContainsFunc(members, func(m Present) bool { return m.ID == w.token.ID }) {
				t.Errorf("beside a token of %q from the run %s the members are %+v", label, run, members)
			}
		}
	}
}

// The groups come out of a map, so a few of them would often be in order by chance.
func TestGroupsAreListedByName(t *testing.T) {
	s, a, _ := newSite(t)
	want := numbered(20)
	for _, name := range slices.Backward(want) {
		if _, err := a.Join(s.now, Options{Name: name}, func() {}); err != nil {
			t.Fatal(err)
		}
	}
	s.wait(time.Second)
	var got []string
	for _, g := range List(a.values(), nil) {
		got = append(got, g.Name)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the groups are %q, want %q", got, want)
	}
}
