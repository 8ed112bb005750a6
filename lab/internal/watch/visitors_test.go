package watch

import (
	"slices"
	"strings"
	"testing"

	"hearsay/lab/internal/fleet"
)

// visited has two peers, and a visitor with the lowest ID that has a link with the first.
func visited(t *testing.T) (*tale, fleet.Peer) {
	t.Helper()
	x := newTale(t, 2)
	x.link(1, 1, 2)
	shop := fleet.Peer{Number: fleet.FirstVisitor, Name: "shop", ID: "00", Run: 1, Alive: true, Visitor: true, Started: at(10)}
	x.event(10, fleet.LinkUp, 1, shop.ID, "in")
	x.event(10, fleet.Rooted, 1, shop.ID, "")
	x.m.Visitors(at(10), []fleet.Peer{shop})
	if f := x.m.Figures(); !f.Meshed || !slices.Contains(f.Roots, shop.Number) {
		t.Fatalf("with a linked visitor: %+v", f)
	}
	return x, shop
}

// cutOff puts the visitor on the side of the second peer, with which it has no link.
func cutOff(x *tale, shop fleet.Peer) {
	x.fault(100, fleet.Split([]int{1}, []int{2, shop.Number}))
	x.unlink(110, 1, 2, "timeout")
	x.unlink(110, 2, 1, "timeout")
	x.event(110, fleet.LinkDown, 1, shop.ID, "timeout")
}

func TestASideIsWholeOnlyWhenItsVisitorHasALink(t *testing.T) {
	x, shop := visited(t)
	cutOff(x, shop)
	if f := x.m.Figures(); !strings.Contains(f.Why, "shop has no link") || slices.Contains(f.Roots, shop.Number) {
		t.Errorf("without a link: %+v", f)
	}
	x.event(2100, fleet.LinkUp, 2, shop.ID, "in")
	if got := x.m.Fault("partition 1/2,601").Healed; got != 2000 {
		t.Errorf("each side was whole after %v ms, want 2000", got)
	}
}

func TestAVisitorThatLeftDuringACutIsNamedAndNotCounted(t *testing.T) {
	x, shop := visited(t)
	cutOff(x, shop)
	shop.Alive = false
	x.m.Visitors(at(6000), []fleet.Peer{shop})
	s := x.m.Topology()
	if why := s.Peers[2].Unlinked; s.Figures.Peers != 2 || !strings.Contains(why, "add one to its --join, such as peer-2") {
		t.Errorf("%d peers, and of the visitor: %q", s.Figures.Peers, why)
	}
	x.fault(7000, fleet.Of(fleet.Heal))
	x.fault(8000, fleet.Split([]int{1}, []int{2}))
	if s := x.m.Topology(); s.Peers[2].Unlinked != "" || len(s.Cut[0]) != 1 {
		t.Errorf("the next cut is %v, and of the visitor: %q", s.Cut, s.Peers[2].Unlinked)
	}
}

func TestNoLinkIsInventedForAVisitorsMessage(t *testing.T) {
	x, shop := visited(t)
	w := words{Message: fleet.Message{ID: "00.1.1", Origin: shop.ID, Name: shop.Name, Seq: 1, Text: "hello"}}
	x.deliver(200, 1, w)
	x.deliver(201, 2, w)
	a, err := x.m.Account("hello")
	if err != nil {
		t.Fatal(err)
	}
	if got := a.String(); strings.Contains(got, "─") || !strings.Contains(got, "unknown path") || !strings.Contains(got, "--otlp") {
		t.Errorf("the account is\n%s", got)
	}
}
