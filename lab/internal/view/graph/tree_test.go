package graph

import (
	"strings"
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

// heap is 30 peers in which n hangs from 31 - (31-n)/2, so that 30 is the root. A lazy link joins each peer with the root.
func heap() (g *Graph, parent map[int]int) {
	g = &Graph{}
	parent = map[int]int{}
	for n := 1; n <= 30; n++ {
		g.Peers = append(g.Peers, watch.PeerView{Peer: fleet.Peer{Number: n, Alive: true}, Part: 1, Root: n == 30})
		if n == 30 {
			break
		}
		parent[n] = 31 - (31-n)/2
		g.Links = append(g.Links, watch.Link{From: n, To: parent[n], Eager: true, State: watch.LinkWhole})
		if parent[n] != 30 {
			g.Links = append(g.Links, watch.Link{From: n, To: 30, State: watch.LinkWhole})
		}
	}
	return g, parent
}

func TestEachOfManyPeersStandsBeneathItsParent(t *testing.T) {
	g, parent := heap()
	places, _, _ := g.layout()
	for n, above := range parent {
		if places[n].y != places[above].y+rowGap {
			t.Errorf("%d stands at %v, and its parent %d at %v", n, places[n], above, places[above])
		}
		for m, other := range parent {
			crossed := places[n].y == places[m].y && places[n].x < places[m].x && places[above].x > places[other].x
			if crossed {
				t.Errorf("the branches to %d and %d cross", n, m)
			}
		}
	}
}

func TestAPeerWithoutAnEagerLinkHangsFromALazyOne(t *testing.T) {
	g, _ := heap()
	g.Links = g.Links[1:] // the eager link of peer 1
	if got := g.forest().parent[1]; got != 30 {
		t.Errorf("peer 1 hangs from %d", got)
	}
}

func TestArrowsPointWhereMessagesGo(t *testing.T) {
	const atFrom, atTo = "M17.0 0.0", "M183.0 0.0"
	for push, dir := range map[[2]bool]string{{}: "none", {true, false}: "forward", {false, true}: "back", {true, true}: "both"} {
		l := watch.Link{From: 1, To: 2, State: watch.LinkWhole, Eager: push[0] || push[1], Push: push}
		tips := arrow(l, place{0, 0}, place{200, 0}, false).Tip
		if strings.Contains(tips, atTo) != push[0] || strings.Contains(tips, atFrom) != push[1] {
			t.Errorf("push %v has the tips %q", push, tips)
		}
		dot := string((&Graph{Links: []watch.Link{l}}).DOT())
		if !strings.Contains(dot, "[dir="+dir+"]") {
			t.Errorf("push %v is\n%s", push, dot)
		}
	}
}
