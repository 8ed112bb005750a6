package watch

import (
	"slices"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
)

func TestNeighborsDateAFaultThatTheLabSeesLate(t *testing.T) {
	x := circle(t, 6)
	x.unlink(103, 2, 6, "reset")
	x.unlink(101, 1, 6, "eof")
	x.event(900, fleet.Ended, 6, "", "kill")
	x.unlink(107, 5, 6, "reset")
	x.unlink(102, 4, 6, "eof")
	f := x.lastFault()
	if !f.Observed || f.At != millis(at(101)) || f.Neighbors != 4 || f.Links != 4 || f.Noticed != 6 || f.Healed != 6 {
		t.Errorf("the fault is %+v", f)
	}
	x.m.begin(at(107).Add(healsWithin))
	steps := byStep(t, &f, x.m.tracer.finishTraces(false))
	want := []string{"peer-1 lost peer-6", "peer-2 lost peer-6", "peer-4 lost peer-6", "peer-5 lost peer-6"}
	if got := spanNames(steps[stepNoticed]); !slices.Equal(got, want) || lasts(steps[""][0]).Round(10*time.Microsecond) != 6*time.Millisecond {
		t.Errorf("noticed are %q, in %v", got, lasts(steps[""][0]))
	}
}

func TestASlowEngineDoesNotLengthenTheHealingOfAKill(t *testing.T) {
	x := circle(t, 6)
	x.fault(100, fleet.Of(fleet.Kill, 6))
	x.unlink(101, 1, 6, "eof")
	x.unlink(102, 4, 6, "eof")
	x.unlink(103, 2, 6, "reset")
	x.unlink(107, 5, 6, "reset")
	x.event(1400, fleet.Ended, 6, "", "kill")
	if f := x.lastFault(); f.Observed || f.Noticed != 6 || f.Healed != 6 {
		t.Errorf("noticed after %v ms and whole after %v, want 6 for both", f.Noticed, f.Healed)
	}
}

func TestALinkThatAPeerOutlivedDoesNotDateItsEnd(t *testing.T) {
	x := circle(t, 6)
	x.unlink(100, 1, 6, "rotate")
	x.unlink(100, 6, 1, "rotate")
	x.event(900, fleet.Ended, 6, "", "kill")
	if f := x.lastFault(); f.At != millis(at(900)) || f.Neighbors != 3 {
		t.Errorf("the fault is %+v", f)
	}
}

func TestWhoHasLeft(t *testing.T) {
	for name, c := range map[string]struct {
		before func(*tale)
		how    string
		left   bool
	}{
		"a stop by others":     {func(x *tale) { x.unlink(100, 1, 6, "goodbye") }, "stop", true},
		"a removal by force":   {func(x *tale) { x.unlink(100, 1, 6, "reset") }, "stop", false},
		"a crash":              {func(*tale) {}, fleet.Gone, false},
		"a stop by the lab":    {func(x *tale) { x.fault(100, fleet.Of(fleet.Stop, 6)) }, "stop", false},
		"the lab scaling down": {func(x *tale) { x.fault(100, fleet.Fault{Kind: fleet.Stop, Peers: []int{6}, Leave: true}) }, "stop", true},
	} {
		x := circle(t, 6)
		c.before(x)
		x.event(110, fleet.Ended, 6, "", c.how)
		state := x.m.State()
		said := slices.ContainsFunc(state.Events, func(e Event) bool { return e.Kind == kindLeft })
		if state.Peers[5].Left != c.left || said != c.left || len(state.Faults) != 1 {
			t.Errorf("%s: the peer is %+v, and the faults are %+v", name, state.Peers[5], state.Faults)
		}
		x.start(200, 6)
		if x.m.State().Peers[5].Left {
			t.Errorf("%s: the peer has no place after its start", name)
		}
	}
}

func TestAPauseIsOneFaultWhoeverMakesIt(t *testing.T) {
	x := circle(t, 6)
	x.fault(100, fleet.Of(fleet.Pause, 1))
	x.event(9000, fleet.Paused, 1, "", "") // a slow engine
	x.event(20000, fleet.Paused, 4, "", "")
	x.event(20001, fleet.Paused, 4, "", "")
	list := x.m.Faults()
	if len(list) != 2 || list[0].Observed || !list[1].Observed || list[1].What != "pause 4" {
		t.Errorf("the faults are %+v", list)
	}
}

func TestASilenceBeginsWhenTheNeighborsLastHeardThePeer(t *testing.T) {
	// The lab may notice before, between or after the four neighbors.
	for early := range 5 {
		x := circle(t, 6)
		for i, neighbor := range []int{1, 2, 4, 5} {
			if i == early {
				x.event(12050+100*float64(i), fleet.Ended, 6, "", fleet.Silent)
			}
			x.unlink(12100+100*float64(i), neighbor, 6, "timeout")
		}
		x.link(12402, 5, 2)
		x.m.Event(fleet.Event{At: at(12402), Kind: fleet.Healed, Peer: 5, Took: 2 * time.Millisecond, Reason: healLinked})
		if early == 4 {
			x.event(14000, fleet.Ended, 6, "", fleet.Silent)
		}
		x.m.begin(at(14000).Add(healsWithin))
		f := x.m.State().Faults[0]
		const want = "healed in about 3.0 s; 1 peer opened a new link"
		if f.At != millis(at(9400)) || f.Text != want {
			t.Errorf("after %d neighbors: it began at %v ms: %s", early, f.At-millis(at(0)), f.Text)
		}
		steps := byStep(t, &f, x.m.tracer.finishTraces(false))
		first := lasts(steps[stepNoticed][0])
		if first != 2700*time.Millisecond || attrs(steps[""][0].Attributes).text("hearsay.estimated") != "true" {
			t.Errorf("after %d neighbors: the first timeout lasts %v in %v", early, first, steps[""][0])
		}
	}
}
