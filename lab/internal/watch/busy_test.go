package watch

import (
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

// These tales are of a busy machine, on which reports and answers are late.

// ownTale has three linked peers that the lab has started.
func ownTale(t *testing.T) *tale {
	x := newTale(t, 3)
	x.m.env.cfg.Own = true
	x.link(1, 1, 2)
	x.link(1, 2, 3)
	x.link(1, 3, 1)
	return x
}

func (x *tale) wantNothingLate() {
	x.t.Helper()
	if late := x.m.Late(); late != "" {
		x.t.Error(late)
	}
}

func TestALateReportDoesNotMakeAMessageDueAtANewcomer(t *testing.T) {
	x := ownTale(t)
	w := x.words(1000, 1, "hello")
	w.Time = at(1000).Format(time.RFC3339Nano)
	x.start(1050, 4)
	x.m.Event(fleet.Event{At: at(1100), Kind: fleet.Said, Peer: 1, Run: 1, Message: &w.Message})
	x.deliver(1101, 2, w)
	x.deliver(1101, 3, w)
	x.wantNothingLate()
}

func TestASlowAnswerDoesNotMoveAStartBeforeAMessage(t *testing.T) {
	x := ownTale(t)
	x.start(1000, 4) // its process listens, and its node begins at 1200
	w := x.say(1150, 1, "hello")
	x.deliver(1151, 2, w)
	x.deliver(1151, 3, w)
	question := x.m.Ask(at(2000), 4)
	x.now(2100)
	x.m.Status(question, &node.Status{ID: x.id(4), UptimeMS: 900})
	x.wantNothingLate()

	w = x.say(1300, 1, "this one is due")
	x.deliver(1301, 2, w)
	x.deliver(1301, 3, w)
	if x.m.Late() == "" {
		t.Error("peer-4 is excused from a message that is newer than its start")
	}
}

func TestAMessageDiesWithAPublisherThatHadNoTimeWithALink(t *testing.T) {
	for name, test := range map[string]struct {
		linkAt float64 // 0 is never
		lost   bool
	}{"never linked": {}, "linked just before": {linkAt: 2900}, "linked long before": {linkAt: 1200, lost: true}} {
		t.Run(name, func(t *testing.T) {
			x := ownTale(t)
			x.start(1000, 4)
			x.say(1100, 4, "hello")
			if test.linkAt > 0 {
				x.link(test.linkAt, 4, 1)
			}
			x.kill(3000, 4)
			if late := x.m.Late(); (late != "") != test.lost {
				t.Errorf("late is %q, want a loss: %v", late, test.lost)
			}
		})
	}
}

func TestALinkThatIsBeingMadeDoesNotEndTheSteadyState(t *testing.T) {
	x := ownTale(t)
	x.start(0, 4)
	x.link(1, 4, 1)
	x.link(1, 4, 2)
	x.m.steady.update(at(100))
	x.event(1000, fleet.LinkUp, 4, x.id(3), "out")
	x.m.steady.update(at(1001))
	if since := x.m.steady.share.since; !since.Equal(at(100)) {
		t.Errorf("it is steady since %v, want %v", since, at(100))
	}
}

func TestAStallOfTheMachineIsNoSteadyState(t *testing.T) {
	for name, test := range map[string]struct {
		took [2]float64 // milliseconds, in a period without duplicates and in one with 40 %
		want float64
	}{
		"no stall":    {[2]float64{1, 1}, 0.2},
		"one stall":   {[2]float64{1, 300}, 0},
		"always slow": {[2]float64{300, 300}, 0.2},
	} {
		x := ownTale(t)
		for i, took := range test.took {
			begin := float64(10_000*i + 100)
			x.m.steady.update(at(begin))
			x.say(begin, 1, "forms the tree")
			for _, p := range x.m.roster.places {
				p.status.at = at(begin + 3000)
			}
			x.m.steady.update(at(begin + 3000))
			x.deliver(begin+4000+took, 2, x.say(begin+4000, 1, "hello"))
			x.m.steady.counters = x.m.steady.counters.plus(Counters{Delivered: 100, Duplicates: uint64(40 * i)})
			x.m.steady.update(at(begin + 5000))
			x.m.Disturb(false)
		}
		if rmr, _ := x.m.steady.share.rates(); rmr != test.want {
			t.Errorf("%s: the RMR is %v, want %v", name, rmr, test.want)
		}
	}
}
