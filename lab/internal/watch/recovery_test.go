package watch

import (
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
)

func TestAftermathIsDescribedTruly(t *testing.T) {
	const waited = 15 * time.Second
	done := Recovery{Neighbors: 3, Links: 3, Noticed: 5, Slots: 7, Healed: 8, Flowed: 9}
	open := Recovery{Neighbors: 3, Links: 3, Noticed: -1, Slots: -1, Healed: -1, Flowed: -1}
	for name, test := range map[string]struct {
		a         Aftermath
		want      string
		recovered bool
	}{
		"the root is killed": {
			Aftermath{Kind: fleet.Kill, Peers: 1, Recovery: done, relinkers: 2, newLinks: 2, relinkedMS: 12, Probed: true, NewRoot: "peer-2"},
			"healed in 12 ms; 2 peers opened new links; peer-2 is root", true,
		},
		"too few peers are left to dial": {
			Aftermath{Kind: fleet.Kill, Peers: 2, Recovery: done, Saturated: 1, linksLeft: 3},
			"the remaining links held", true,
		},
		"a peer is still dialling": {Aftermath{Kind: fleet.Kill, Peers: 1, Recovery: done, Relinking: true, linksLeft: 3}, "", true},
		"the peers do not dial": {
			Aftermath{Kind: fleet.Kill, Peers: 1, Recovery: done, Relinking: true, final: true, linksLeft: 3},
			"the remaining links held; no peer has replaced its lost link", true,
		},
		"one peer is left": {Aftermath{Kind: fleet.Kill, Peers: 1, Recovery: done, Alone: 1}, "no link is left", true},
		"an isolated peer gets no link back": {
			Aftermath{Kind: fleet.Isolate, Peers: 1, Cut: true, Recovery: done, Alone: 1, linksLeft: 3},
			"the remaining links held; 1 peer had no link left", true,
		},
		"a partition lasts": {
			Aftermath{Kind: fleet.Partition, Peers: 3, Cut: true, Recovery: done, relinkers: 1, newLinks: 1, relinkedMS: 8},
			"each side is whole after 8.0 ms; 1 peer opened a new link", true,
		},
		"a partition ends": {
			Aftermath{Kind: fleet.Heal, WasCut: true, Recovery: done, relinkers: 1, newLinks: 1, relinkedMS: 8},
			"healed in 8.0 ms; 1 peer opened a new link", true,
		},
		"a partition ends before a link is lost": {Aftermath{Kind: fleet.Heal, WasCut: true}, "the mesh is whole", true},
		"a peer is reconnected": {
			Aftermath{Kind: fleet.Heal, Peers: 1, WasCut: true, observed: true, Recovery: done, relinkers: 1, newLinks: 3, ownLinks: 3},
			"it has 3 links", true,
		},
		"a peer starts alone":  {Aftermath{Kind: fleet.Start, Peers: 1, Recovery: done}, "it has no link", true},
		"nothing is known yet": {Aftermath{Kind: fleet.Kill, Peers: 1, Recovery: open}, "", false},
		"nothing happened in time": {
			Aftermath{Kind: fleet.Kill, Peers: 1, Recovery: open, Waited: waited, Probed: true, Flaw: "peer-1 has 0 neighbors"},
			"not healed after 15s: peer-1 has 0 neighbors", false,
		},
		"the mesh is whole and the probe is stuck": {
			Aftermath{Kind: fleet.Heal, WasCut: true, Recovery: Recovery{Flowed: -1}, Waited: waited, Probed: true},
			"a message was not everywhere after 15s", false,
		},
		"all are dead": {Aftermath{Kind: fleet.Kill, Recovery: Unknown, Deserted: true}, "no peer is running any more", true},
	} {
		if got := test.a.String(); got != test.want || test.a.Recovered() != test.recovered {
			t.Errorf("%s: recovered %t,\n got %q\nwant %q", name, test.a.Recovered(), got, test.want)
		}
	}
}

func TestAnIsolatedPeerIsNotItsOwnNeighbor(t *testing.T) {
	s := newStage(t, 1, 6)
	s.meshed()
	s.sleep(2 * time.Second)
	neighbors := len(s.m.roster.known(3).ends)
	s.must(s.Do(t.Context(), fleet.Of(fleet.Isolate, 3)))
	s.sleep(20 * time.Second)
	faults := s.m.State().Faults
	f := faults[len(faults)-1]
	if f.Neighbors != neighbors || f.Links != neighbors || f.Noticed < 0 {
		t.Errorf("peer-3 had %d neighbors: %+v", neighbors, f)
	}
	if !strings.Contains(f.Text, "1 peer had no link left") {
		t.Errorf("the page is told %q", f.Text)
	}
}

func TestTheSameFaultTwiceIsTwoFaults(t *testing.T) {
	x := circle(t, 5)
	cut := fleet.Of(fleet.Isolate, 3)
	x.fault(100, cut)
	first := x.m.Made(cut)
	x.fault(200, fleet.Of(fleet.Heal))
	x.fault(300, cut)
	second := x.m.Made(cut)
	if first == second || x.m.FaultNumber(first).At != millis(at(100)) || x.m.FaultNumber(second).At != millis(at(300)) {
		t.Errorf("they have the numbers %d and %d", first, second)
	}
	if n := x.m.Made(fleet.Of(fleet.Isolate, 4)); n != 0 || x.m.FaultNumber(n) != nil {
		t.Errorf("a fault that was never made has the number %d", n)
	}
}

func TestAPeerOutOfReachHasNotEnded(t *testing.T) {
	x := circle(t, 5)
	x.event(100, fleet.Ended, 3, "", fleet.Silent)
	s := x.m.State()
	if p := s.Peers[2]; !p.OutOfReach || p.Ended != "" || s.Faults[0].Kind != silence {
		t.Errorf("the peer is %+v, the fault %+v", p, s.Faults[0])
	}
	for _, e := range s.Events {
		if strings.Contains(e.Kind+e.Text, "ended") {
			t.Errorf("the log says %+v", e)
		}
	}
	id := x.id(3)
	x.m.Event(fleet.Event{At: at(900), Kind: fleet.Started, Peer: 3, Run: 2, Far: id})
	s = x.m.State()
	if last := s.Events[len(s.Events)-1]; s.Peers[2].OutOfReach || !strings.HasPrefix(last.Text, "answers again") {
		t.Errorf("it is back as %+v, and the log says %q", s.Peers[2], last.Text)
	}
}
