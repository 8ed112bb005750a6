package watch

import (
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
)

func TestFiguresOutliveTheMessages(t *testing.T) {
	const messages = 100
	s := newStage(t, 1, 4)
	s.m.env.cfg.Messages = 16
	s.meshed()
	s.sleep(time.Second)
	s.must(s.Do(t.Context(), fleet.Of(fleet.Isolate, 4)))
	s.sleep(5 * time.Second)
	for range messages {
		s.say(1, "hello")
		s.sleep(50 * time.Millisecond)
	}
	f := s.m.Figures()
	if f.Forgotten == 0 || f.Pending != messages || f.Missing != messages || f.Lost+f.Expired != 0 || f.Reliable != 2.0/3 {
		t.Errorf("during the cut: %+v", f)
	}
	s.must(s.Do(t.Context(), fleet.Of(fleet.Heal)))
	s.sleep(30 * time.Second)
	f = s.m.Figures()
	if f.Published != messages || f.Delivered != 3*messages || f.Missing+f.Pending != 0 || f.Reliable != 1 {
		t.Errorf("after the cut: %+v", f)
	}
}

func TestPendingExpires(t *testing.T) {
	x := circle(t, 5)
	x.fault(100, fleet.Of(fleet.Isolate, 5))
	w := x.say(200, 1, "hello")
	for n := 2; n <= 4; n++ {
		x.hear(611, n, 1, "eager", w)
	}
	x.now(20_000)
	// The message is not everywhere, and still its slowest delivery counts.
	if f := x.m.Figures(); f.Pending != 1 || f.Lost+f.Expired != 0 || f.Reliable != 0.75 || f.LatencyMax != 411 || f.LatencyP50 >= 0 {
		t.Errorf("while it is kept: %+v", f)
	}
	x.fault(700_000, fleet.Of(fleet.Heal))
	x.now(720_000)
	s := x.m.State()
	if f := s.Figures; f.Expired != 1 || f.Lost+f.Pending != 0 || f.Reliable != 0.75 || s.Messages[0].Expired != 1 {
		t.Errorf("when it is no longer kept: %+v", s)
	}
	x.wantWhy(5, "expired: a cut or a pause lasted longer than peers keep messages; its part is 1,2,3,4,5")
}

func TestAHealedCutGivesMessagesTime(t *testing.T) {
	x := circle(t, 5)
	x.fault(100, fleet.Of(fleet.Isolate, 5))
	w := x.say(200, 1, "hello")
	for n := 2; n <= 4; n++ {
		x.hear(201, n, 1, "eager", w)
	}
	x.fault(60_000, fleet.Of(fleet.Heal))
	x.now(60_100)
	if f := x.m.Figures(); f.Lost != 0 || f.Missing != 1 {
		t.Errorf("just after the cut: %+v", f)
	}
	x.now(71_000)
	if f := x.m.Figures(); f.Lost != 1 {
		t.Errorf("long after the cut: %+v", f)
	}
}

func TestASideThatIsNotLinkedIsNoFurtherCut(t *testing.T) {
	x := circle(t, 8)
	x.fault(100, fleet.Split([]int{1, 2, 3, 5, 6, 7}, []int{4, 8}))
	f := x.m.Figures()
	if f.Parts != 3 || f.Shape() != "8 peers, 8 links and 8 broken, 2 sides of a cut, not yet linked within" {
		t.Errorf("%d parts are called %q", f.Parts, f.Shape())
	}
}

func TestHopsAreOfSteadyMessagesAlone(t *testing.T) {
	var f Figures
	caughtUp := sample{took: 8000, hops: 7}
	f.spread([]sample{caughtUp})
	if f.LDHMean != -1 || f.LDHMax != -1 || f.LatencyP50 != 8000 {
		t.Errorf("without a steady message: %+v", f)
	}
	f.spread([]sample{caughtUp, {took: 1, hops: 2, steady: true}})
	if f.LDHMean != 2 || f.LDHMax != 2 {
		t.Errorf("with one: %+v", f)
	}
}
