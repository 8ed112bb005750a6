package watch

import (
	"testing"

	"hearsay/lab/internal/fleet"
)

// A container may run for a while before the lab attaches to it. Until then its peer is a visitor.
func TestAVisitorThatTurnsOutToBeAPeerLeavesNoLinkBehind(t *testing.T) {
	x := newTale(t, 1)
	x.runs[2] = 1
	early := fleet.Peer{Number: fleet.FirstVisitor, Name: "early", ID: x.id(2), Run: 1, Alive: true, Visitor: true, Started: at(10)}
	x.event(10, fleet.LinkUp, 1, early.ID, "in")
	x.m.Visitors(at(10), []fleet.Peer{early})

	x.event(4000, fleet.Started, 2, early.ID, "")
	x.event(4000, fleet.LinkUp, 2, x.id(1), "out")
	early.Alive = false
	x.m.Visitors(at(4200), []fleet.Peer{early})
	if s := x.m.Topology(); !s.Figures.Meshed || len(s.Links) != 1 {
		t.Errorf("the links are %+v, and the mesh is not whole because %q", s.Links, s.Figures.Why)
	}
}
