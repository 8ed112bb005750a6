package group

import (
	"fmt"
	"slices"
	"testing"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
)

// dealtTo lists the ID of the member for each shard.
func dealtTo(r roster, shards int) (ids string) {
	for i := range shards {
		if t := r.active().deal(i); t != nil {
			ids += t.ID
		}
	}
	return ids
}

func TestASoleShardStaysWithItsFirstHolder(t *testing.T) {
	standby := func(id string) token { return token{ID: id, Shards: 1, Active: true} }
	holder := func(id string) token { return token{ID: id, Shards: 1, Active: true, Holds: 1} }
	leaving := token{ID: "a", Shards: 1, Holds: 1}
	for name, c := range map[string]struct {
		members roster
		want    string
	}{
		"no member":         {nil, ""},
		"no holder":         {roster{standby("a"), standby("b")}, "a"},
		"a standby joins":   {roster{standby("a"), holder("b")}, "b"},
		"two after a heal":  {roster{standby("a"), holder("b"), holder("c")}, "b"},
		"the holder leaves": {roster{leaving, standby("b")}, "b"},
		"the last leaves":   {roster{leaving}, ""},
	} {
		if got := dealtTo(c.members, 1); got != c.want {
			t.Errorf("%s: it is dealt to %q, want %q", name, got, c.want)
		}
	}
	if r := (roster{leaving, standby("b")}); !r.heldByOther(0, "b") || r.heldByOther(0, "a") || r.heldByOther(1, "b") {
		t.Error("a member that leaves must keep others from its shard, and only from that")
	}
}

func TestSharedShardsAreDealtInTurn(t *testing.T) {
	for members, want := range map[int]string{1: "aaaaaaaaaaaa", 2: "abababababab", 5: "abcdeabcdeab", 13: "abcdefghijkl"} {
		var r roster
		for i := range members {
			r = append(r, token{ID: string(rune('a' + i)), Shards: SharedShards, Active: true, Holds: 1 << 3})
		}
		if got := dealtTo(r, SharedShards); got != want {
			t.Errorf("%d members are dealt %s, want %s", members, got, want)
		}
	}
}

// Other releases read this text, and write it.
func TestATokenOfTheFirstReleaseWithGroupsIsRead(t *testing.T) {
	const text = `{"id":"b","label":"bill","shards":12,"filters":"0f","active":true,"holds":5}`
	key := Key("billing")
	got := rosters([]presence.Token{
		{Name: key, PeerName: "till", Data: []byte(text)},
		{Name: key, Data: []byte(`{"id":"a","later":1}`)},
		{Name: key, Data: []byte("no JSON")},
		{Name: "a user's name", Data: []byte(text)},
	})
	want := roster{{ID: "a"}, {ID: "b", Label: "bill", Shards: 12, Filters: "0f", Active: true, Holds: 5, peer: "till"}}
	if len(got) != 1 || !slices.Equal(got[key], want) || string(want[1].data()) != text {
		t.Errorf("the rosters are %+v, and the text is %s", got, want[1].data())
	}
}

// A record says how far a shard is, so no release may deal messages otherwise.
func TestMessagesKeepTheirShards(t *testing.T) {
	var events, values []int
	for seq := uint64(1); seq <= 8; seq++ {
		events = append(events, ShardOf(&journal.Message{Origin: "till.1", Seq: seq, Topic: "jobs"}, SharedShards))
		values = append(values, ShardOf(&journal.Message{Origin: "till.1", Seq: seq, Topic: fmt.Sprint("price/", seq/3), Kept: true}, SharedShards))
	}
	if got, want := fmt.Sprint(events, values), "[7 6 11 3 10 9 6 5] [8 8 9 9 9 8 8 8]"; got != want {
		t.Errorf("the shards are %s, want %s", got, want)
	}
}
