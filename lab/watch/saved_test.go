package watch

import (
	"fmt"
	"testing"
	"time"

	"hearsay/lab/fleet"
)

func TestWhatAProgramPrintsBeforeItsStartIsToldCountsForItsNewRun(t *testing.T) {
	m := NewModel(Config{Own: true, Data: true})
	m.foreign = true
	now := time.Unix(0, 0)
	tell := func(kind fleet.Kind, peer, run int, seq uint64) {
		now = now.Add(time.Second)
		message := &fleet.Message{ID: fmt.Sprint("a.", seq), Origin: "a", Seq: seq, Text: "x"}
		m.Event(fleet.Event{At: now, Kind: kind, Peer: peer, Run: run, Reason: "kill", Message: message})
	}
	tell(fleet.Started, 1, 1, 0)
	tell(fleet.Started, 2, 1, 0)
	tell(fleet.Said, 1, 1, 1)
	tell(fleet.Delivered, 2, 1, 1)
	tell(fleet.Ended, 2, 1, 0)
	tell(fleet.Said, 1, 1, 2)
	tell(fleet.Saved, 1, 1, 2)
	tell(fleet.Delivered, 2, 2, 1)
	tell(fleet.Delivered, 2, 2, 2)
	tell(fleet.Started, 2, 2, 0)
	if f := m.Figures(); f.Duplicated != 1 || f.Delivered != 2 || f.Missing != 0 || f.Unexpected != 0 {
		t.Errorf("duplicated %d, delivered %d, missing %d, unexpected %d; want 1, 2, 0, 0", f.Duplicated, f.Delivered, f.Missing, f.Unexpected)
	}
}
