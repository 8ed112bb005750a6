package main

import (
	"testing"

	"hearsay/lab/internal/fleet"
)

func event(kind fleet.Kind, peer, run int, id string) fleet.Event {
	return fleet.Event{Kind: kind, Peer: peer, Run: run, Message: &fleet.Message{ID: id}}
}

func TestOnlyWhatIsAcknowledgedWhileAMachineIsAwayIsAtStake(t *testing.T) {
	l := newLedger(outages[1])
	for _, e := range []fleet.Event{
		event(fleet.Saved, 1, 1, "early"),
		event(fleet.Ended, 3, 1, ""),
		event(fleet.Said, 1, 1, "not acknowledged"),
		event(fleet.Saved, 1, 1, "lost"),
		event(fleet.Saved, 2, 1, "kept"),
		event(fleet.Delivered, 4, 1, "lost"),
		event(fleet.Delivered, 3, 2, "kept"),
		event(fleet.Started, 3, 2, ""),
		event(fleet.Said, 1, 1, "new"),
		event(fleet.Saved, 1, 1, "new"),
	} {
		l.event(e)
	}
	if o := l.outcome(); o.err == nil {
		t.Errorf("a machine that gets nothing new counts as working: %v", o)
	}
	l.event(event(fleet.Delivered, 3, 2, "new"))
	if o := l.outcome(); o.err != nil || o.owed != 2 || o.lost != 1 {
		t.Errorf("got %v, want 1 of 2 lost", o)
	}
}

func TestADeliveryBeforeABlackoutDoesNotCount(t *testing.T) {
	l := newLedger(outages[0])
	l.event(event(fleet.Saved, 1, 1, "old"))
	l.event(event(fleet.Delivered, 2, 1, "old"))
	for peer := 1; peer <= 6; peer++ {
		l.event(event(fleet.Ended, peer, 1, ""))
		l.event(event(fleet.Started, peer, 2, ""))
		l.event(event(fleet.Said, 1, 2, "new"))
		l.event(event(fleet.Delivered, peer, 2, "new"))
	}
	l.event(event(fleet.Delivered, 3, 2, "old"))
	if o := l.outcome(); o.err != nil || o.owed != 5 || o.lost != 4 {
		t.Errorf("got %v, want 4 of 5 lost", o)
	}
}
