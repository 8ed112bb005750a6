package base

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

func onePeer() *Fleet[*life] {
	b := &Fleet[*life]{}
	p := &Place[*life]{Info: fleet.Peer{Number: 1, Name: "peer-1", ID: "own"}}
	b.Insert(p)
	b.Began(p, &life{}, 1)
	return b
}

func wantVisitors(t *testing.T, b *Fleet[*life], want string) {
	t.Helper()
	got := ""
	for _, v := range b.Visitors() {
		got += fmt.Sprintf("[%d %s run %d %v]", v.Number, v.Name, v.Run, v.Alive)
	}
	if got != want {
		t.Errorf("the visitors are %s, want %s", got, want)
	}
}

func TestAVisitorBehindACutStaysAndKeepsItsNumber(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := onePeer()
		b.NoteLinks(1, []node.LinkStatus{{ID: "own"}, {ID: "a", Name: "shop"}})
		wantVisitors(t, b, "[601 shop run 1 true]")

		b.setNetwork(fleet.Network{Isolated: []int{601}})
		b.NoteLinks(1, nil)
		time.Sleep(time.Hour)
		wantVisitors(t, b, "[601 shop run 1 true]")
		b.setNetwork(fleet.Network{})
		time.Sleep(2 * leftAfter)
		wantVisitors(t, b, "[601 shop run 1 false]")

		b.NoteLinks(1, []node.LinkStatus{{ID: "b", Name: "shop"}, {ID: "c", Name: "shop"}})
		wantVisitors(t, b, "[601 shop run 2 true][602 shop run 1 true]")
	})
}

func TestAReplicaThatIsNotMetYetIsNoVisitor(t *testing.T) {
	b := onePeer()
	b.Attached()
	b.NoteLinks(1, []node.LinkStatus{{ID: "a", Name: "peer-2", SinceMS: 10_000}, {ID: "b", Name: "shop", SinceMS: 10_000}})
	wantVisitors(t, b, "[601 shop run 1 true]")
	if all, _ := b.visitors(true); len(all) != 2 {
		t.Errorf("a cut sees %+v, want both", all)
	}
}

func TestVisitorsBeyondTheLimitAreNamed(t *testing.T) {
	b := onePeer()
	var links []node.LinkStatus
	for i := range fleet.MaxVisitors + 1 {
		links = append(links, node.LinkStatus{ID: fmt.Sprint(i), Name: fmt.Sprint("shop-", i)})
	}
	b.NoteLinks(1, links)
	if all, unseated := b.visitors(true); len(all) != fleet.MaxVisitors || len(unseated) != 1 || unseated[0] != "shop-32" {
		t.Errorf("%d have a number, and %v have none", len(all), unseated)
	}
}

func TestAVisitorThatEndsLeavesInSpiteOfACut(t *testing.T) {
	for name, networks := range map[string][2]fleet.Network{
		"during the cut":      {{Groups: [][]int{{2}, {1, 601}}}, {Groups: [][]int{{2}, {1, 601}}}},
		"just before the cut": {{}, {Groups: [][]int{{1}, {601}}}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := onePeer()
				b.setNetwork(networks[0])
				b.NoteLinks(1, []node.LinkStatus{{ID: "a", Name: "shop"}})
				wantVisitors(t, b, "[601 shop run 1 true]")
				b.NoteLinks(1, nil)
				wantVisitors(t, b, "[601 shop run 1 true]")
				b.setNetwork(networks[1])
				time.Sleep(2 * leftAfter)
				wantVisitors(t, b, "[601 shop run 1 false]")
				if err := fleet.Split([]int{1}, []int{601}).Check(append(b.Peers(), b.Visitors()...)); err == nil {
					t.Error("a partition takes a visitor that has left")
				}
			})
		})
	}
}
