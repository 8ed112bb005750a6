package watch

import (
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
)

// A fleet's list may tell of a run before its event does: it is one run all the same.
func TestARunThatTheListToldFirst(t *testing.T) {
	m := NewModel(Config{})
	now := time.Unix(1000, 0)
	m.Peers(now, []fleet.Peer{{Number: 1, Name: "peer-1", ID: "a", Run: 1, Alive: true, Started: now}})
	m.Event(fleet.Event{At: now, Kind: fleet.Started, Peer: 1, Run: 1, Far: "a"})
	if p := m.roster.places[0]; p.Run != 1 || !p.Alive {
		t.Errorf("it is in run %d, alive %v; want run 1, alive", p.Run, p.Alive)
	}
	m.Event(fleet.Event{At: now, Kind: fleet.Started, Peer: 1})
	if p := m.roster.places[0]; p.Run != 2 {
		t.Errorf("started again by an engine that does not count: run %d, want 2", p.Run)
	}
}

// A mesh may be whole a few milliseconds after a start. The next message is then expected at the new peer.
func TestAMessageIsExpectedAtANewPeerThatHasALink(t *testing.T) {
	for linkedAt, want := range map[float64]int{1002: 2, 1006: 1} {
		x := newTale(t, 2)
		x.link(10, 1, 2)
		x.start(1000, 3)
		x.link(linkedAt, 1, 3)
		x.hear(1007, 2, 1, "eager", x.say(1004, 1, "hello"))
		if a := x.account(); a.Heard != 1 || a.Owed != want {
			t.Errorf("with a link at %v ms it is received by %d of %d, want 1 of %d", linkedAt, a.Heard, a.Owed, want)
		}
	}
}
