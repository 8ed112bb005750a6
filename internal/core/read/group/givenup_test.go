package group

import (
	"strings"
	"testing"
	"time"
)

func TestADiscardedMessageStaysInTheRecordsOfLaterHolders(t *testing.T) {
	s, a, b := newSite(t)
	first, next := a.join(Options{}), b.join(Options{})
	s.wait(2 * time.Second)
	if text := string(first.group.shards[0].saving.text); strings.Contains(text, "given_up") {
		t.Errorf("without an error the record is %s", text)
	}
	a.send("1")
	first.take()
	first.NoteError(GivenUpPrefix + "no paper")
	at := s.now
	first.NoteError("another error")
	first.confirm(1)
	s.wait(2 * time.Second)
	first.leave()
	s.wait(2 * time.Second)
	last := next.group.board.newest()
	got := board{last}.lastGivenUp(0, func(e *entry) time.Time { return e.value.Published })
	if last.Peer != b.self.Name || got.Text != GivenUpPrefix+"no paper" || !got.At.Equal(at) {
		t.Errorf("the record of %s has %+v, want the error from %v", last.Peer, got, at)
	}
}

func TestTheListShowsTheLatestDiscardedMessageOfEachShard(t *testing.T) {
	progress := func(peer string, shard int, given storedGivenUp) record {
		return record{Group: "g", Shards: SharedShards, Shard: shard, Peer: peer, Position: behind(0, 0), GivenUp: given}
	}
	shards := List(written(progress("x", 0, storedGivenUp{"later", 1000}), progress("y", 0, storedGivenUp{"earlier", 5000}), progress("z", 0, storedGivenUp{}),
		progress("x", startShard, storedGivenUp{})), nil)[0].Shards
	if got := shards[0].GivenUp; got.Text != "later" || !got.At.Equal(noon.Add(-time.Second)) || shards[1].GivenUp != (GivenUp{}) {
		t.Errorf("the shards have %+v and %+v", got, shards[1].GivenUp)
	}
}

func TestALongErrorOrLabelIsCutBetweenCharacters(t *testing.T) {
	for most, want := range map[int]string{0: "", 1: "a", 2: "a", 3: "aä", 4: "aäb", 9: "aäb"} {
		if got := cut("aäb", most); got != want {
			t.Errorf("%d bytes are %q, want %q", most, got, want)
		}
	}
	_, a, _ := newSite(t)
	a.join(Options{Label: strings.Repeat("l", maxLabel+1)})
	if got := len(a.records()[0].Members[0].Label); got != maxLabel {
		t.Errorf("the label has %d bytes", got)
	}
}

func TestTheListShowsTheErrorOfAStandbyThatReleasedItsShardAfterIt(t *testing.T) {
	s, a, b := newSite(t)
	failing := a.join(Options{})
	b.join(Options{})
	failing.NoteError("no paper")
	s.wait(time.Second)
	if got := a.records()[0].Members; got[0].Error != "" || got[1].Error != "" {
		t.Errorf("while the shard is held, the members are %+v", got)
	}
	left := s.now
	failing.leave()
	a.join(Options{StandBy: time.Minute})
	if got := a.records()[0].Members; got[0].Error != "no paper" || !got[0].FailedAt.Equal(left) || got[1].Error != "" {
		t.Errorf("the members are %+v", got)
	}
}
