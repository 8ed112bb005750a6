package watch

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"hearsay/lab/internal/fleet"
)

func TestAPublisherOutOfReachIsNoReceiverOfItsMessage(t *testing.T) {
	for _, publishedAt := range []float64{900, 5000} { // before and after the lab notices the silence
		x := newTale(t, 2)
		w := x.words(publishedAt, 2, "hello")
		x.event(1000, fleet.Ended, 2, "", fleet.Silent)
		x.m.Event(fleet.Event{At: at(7000), Kind: fleet.Started, Peer: 2, Run: 2, Far: x.id(2)})
		x.m.Span(x.id(2), x.spanOf(w, spanPublish, w.at, w.at))
		x.hear(7100, 1, 2, "catch-up", w)
		if a := x.account(); a.From != 2 || a.Heard != 1 || len(a.Others) != 0 {
			t.Errorf("published at %v ms, the account is\n%s", publishedAt, a)
		}
	}
}

func TestAPeerThatAnswersAgainHasNotStarted(t *testing.T) {
	x := newTale(t, 2)
	x.event(1000, fleet.Ended, 2, "", fleet.Silent)
	x.say(5000, 1, "hello")
	x.m.Event(fleet.Event{At: at(7000), Kind: fleet.Started, Peer: 2, Run: 2, Far: x.id(2)})
	if got := x.account().String(); !strings.Contains(got, "peer-2: it was out of the lab's reach") {
		t.Errorf("the account is\n%s", got)
	}
}

func TestAPeerThatWasPausedBeforeTheLabStartedIsListedOnce(t *testing.T) {
	x := newTale(t, 1)
	x.runs[2] = 1
	early := fleet.Peer{Number: fleet.FirstVisitor, Name: "peer-2", ID: x.id(2), Run: 1, Alive: true, Visitor: true, Started: at(10)}
	x.m.Visitors(at(10), []fleet.Peer{early})
	early.Alive = false
	early.OutOfReach = true
	x.m.Visitors(at(6000), []fleet.Peer{early})
	if p := x.m.Flush(at(6000)).Peers[1]; !p.OutOfReach {
		t.Errorf("while it is paused: %+v", p)
	}
	x.say(7000, 1, "hello")

	x.event(9000, fleet.Started, 2, early.ID, "")
	x.m.Visitors(at(9100), []fleet.Peer{early})
	if peers := x.m.Topology().Peers; len(peers) != 2 || peers[1].Visitor {
		t.Errorf("the peers are %+v", peers)
	}
	if a := x.account(); len(a.Others) != 1 || !strings.Contains(a.Others[0].Why, "out of the lab's reach") {
		t.Errorf("the account is\n%s", a)
	}
	sent := x.m.Flush(at(9100)).Peers
	if !slices.ContainsFunc(sent, func(p PeerView) bool { return p.Visitor && !p.OutOfReach }) {
		t.Errorf("an open page still waits for the visitor: %+v", sent)
	}
}

func TestTheLabKnowsOnlyOfMessagesSinceItsStart(t *testing.T) {
	if _, err := newTale(t, 1).m.Account("hello"); err == nil || !strings.Contains(err.Error(), "since the lab started") {
		t.Errorf("the error is %v", err)
	}
}

func TestAPeerThatWasOutOfReachCountsOnceItHasTheMessage(t *testing.T) {
	// The message may precede the lab's notice of the silence, and its span the notice of the return.
	for _, publishedAt := range []float64{900, 5000} {
		for _, spanFirst := range []bool{false, true} {
			x := newTale(t, 3)
			hello := x.say(publishedAt, 1, "hello")
			x.hear(publishedAt+1, 3, 1, "eager", hello)
			x.event(1000, fleet.Ended, 2, "", fleet.Silent)
			span := x.spanOf(hello, spanProcess, 6900, 6900, textAttr(attrPeer, x.id(1)), textAttr(attrOutcome, "delivered"))
			if spanFirst {
				x.m.Span(x.id(2), span)
			}
			x.m.Event(fleet.Event{At: at(7000), Kind: fleet.Started, Peer: 2, Run: 2, Far: x.id(2)})
			if !spanFirst {
				x.m.Span(x.id(2), span)
			}
			got := x.account().String()
			require.Contains(t, got, "received by 2 of 2")
			require.NotContains(t, got, "not counted")
		}
	}
}
