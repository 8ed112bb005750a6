package watch

import (
	"fmt"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
)

func TestAnotherSystemMayCatchUpButNotInventOrRepeat(t *testing.T) {
	m := NewModel(Config{Own: true})
	m.env.foreign = true
	now := time.Unix(0, 0)
	tell := func(kind fleet.Kind, peer, run int, seq uint64) {
		now = now.Add(5 * time.Second)
		message := &fleet.Message{ID: fmt.Sprint("a.", seq), Origin: "a", Seq: seq, Text: fmt.Sprint(seq)}
		m.Event(fleet.Event{At: now, Kind: kind, Peer: peer, Run: run, Reason: "kill", Message: message})
	}
	want := func(why string, unexpected, duplicated int) {
		t.Helper()
		if f := m.Figures(); f.Unexpected != unexpected || f.Duplicated != duplicated || f.Lost != 0 {
			t.Errorf("%s: %d unexpected, %d duplicated, %d lost", why, f.Unexpected, f.Duplicated, f.Lost)
		}
	}
	tell(fleet.Started, 1, 1, 0)
	tell(fleet.Started, 2, 1, 0)
	tell(fleet.Ended, 2, 1, 0)
	tell(fleet.Said, 1, 1, 1)
	tell(fleet.Started, 2, 2, 0)
	tell(fleet.Delivered, 2, 2, 1)
	want("a restarted replica catches up", 0, 0)
	tell(fleet.Started, 3, 1, 0)
	tell(fleet.Delivered, 3, 1, 1)
	want("a new replica catches up", 0, 0)
	tell(fleet.Delivered, 2, 2, 1)
	want("a message comes twice", 0, 1)
	tell(fleet.Delivered, 3, 1, 1)
	want("it comes twice at the new replica", 0, 2)
	m.Event(fleet.Event{At: now, Kind: fleet.Delivered, Peer: 2, Run: 2, Message: &fleet.Message{ID: "a.1", Origin: "a", Seq: 1, Text: "garbage"}})
	want("its text is garbage", 1, 2)
}
