package main

import (
	"fmt"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
)

func TestOnlyAnAcknowledgementDuringTheCutCountsAsPublished(t *testing.T) {
	second := func(n int) time.Time { return time.Unix(int64(1000+n), 0) }
	const never = -100
	a := newAttempts()
	for i, m := range []struct{ peer, at, acknowledged int }{
		{1, -5, -5}, // before the cut
		{4, 0, 0},   // at its edge
		{1, 10, 10},
		{3, 20, 32},
		{4, 10, 75}, // after it
		{6, 20, 21},
		{6, 30, 76},
		{2, 60, never}, // at its other edge
	} {
		message := &fleet.Message{Name: "peer", Text: fmt.Sprint(i)}
		if m.acknowledged != never {
			a.event(fleet.Event{Kind: fleet.Log, Peer: m.peer, At: second(m.acknowledged), Reason: "accepted peer: " + message.Text})
		}
		a.event(fleet.Event{Kind: fleet.Said, Peer: m.peer, At: second(m.at), Message: message})
	}
	want := [2]half{
		{attempted: 2, acknowledged: 2, longestWait: 12 * time.Second},
		{attempted: 3, acknowledged: 1, longestWait: 65 * time.Second},
	}
	if got := a.during(second(0), second(60)); got != want {
		t.Errorf("got %#v, want %#v", got, want)
	}

	a.event(fleet.Event{Kind: fleet.Said, Peer: 2, At: second(30), Message: &fleet.Message{Name: "peer", Text: "waits"}})
	if got := a.during(second(0), second(60))[0]; got.String() != "66 %" || got.wait() != "never" {
		t.Errorf("with a message that still waits: got %v and %s, want 66 %% and never", got, got.wait())
	}
}
