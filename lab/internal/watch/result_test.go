package watch

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

// loseSix has the four neighbors of peer 6 lose their links, a millisecond apart.
func (x *tale) loseSix(ms float64, reason string) {
	for i, neighbor := range []int{1, 2, 4, 5} {
		x.unlink(ms+float64(i), neighbor, 6, reason)
	}
}

// results writes the traces that are due, and returns the sentence of each fault that has its result.
func (x *tale) results(ms float64) (texts []string) {
	x.m.begin(at(ms))
	x.m.tracer.finishTraces(false)
	for _, f := range x.m.State().Faults {
		if f.Traced {
			texts = append(texts, f.What+": "+f.Text)
		}
	}
	return texts
}

func TestTheTimeOfAKillExcludesTheEnginesOwnTime(t *testing.T) {
	x := circle(t, 6)
	x.fault(100, fleet.Of(fleet.Kill, 6))
	x.event(1400, fleet.Ended, 6, "", "kill")
	x.loseSix(120, "eof") // The lab polls for these, so it may learn of them last.
	x.link(125, 5, 2)
	probe := x.say(1500, 1, "are you there?")
	x.m.ledger.markProbe(probe.ID)
	x.m.faults.noteProbe()
	for n := 2; n <= 5; n++ {
		x.hear(1501, n, 1, "eager", probe)
	}
	x.now(1600)
	require.Equal(t, 1381.0, x.lastFault().Flowed)
	require.Contains(t, x.results(9000)[0], "healed in 5.0 ms;")
	require.Equal(t, 5.0, x.m.Figures().RelinkedMS)
	require.Equal(t, 3.0, x.m.Figures().RecoveredMS)
}

func TestANewLinkCountsAlthoughItsPeerWantedMore(t *testing.T) {
	x := circle(t, 6)
	x.kill(100, 6)
	x.loseSix(101, "eof")
	x.link(106, 5, 2)
	x.m.Event(fleet.Event{At: at(107), Kind: fleet.Healed, Peer: 5, Took: 3 * time.Millisecond, Reason: healSaturated})
	require.Equal(t, []string{"kill 6: healed in 6.0 ms; 1 peer opened a new link"}, x.results(9000))
}

func TestARestartThatTheLabSeesLateIsALossAndAReturn(t *testing.T) {
	x := circle(t, 6)
	x.loseSix(100, "goodbye")
	x.event(900, fleet.Ended, 6, "", "stop")
	x.runs[6]++
	x.event(500, fleet.LinkUp, 1, x.id(6), "in")
	require.Empty(t, x.results(8000), "the unknown neighbor of peer-1 may be peer-6")
	x.event(8000, fleet.Started, 6, x.id(6), "")
	x.link(500, 6, 1)
	x.link(501, 6, 2)
	want := []string{"stop 6: peer-6 is already back", "start 6: it has 2 links"}
	require.Equal(t, want, x.results(14000))
}

func TestAResultNeverChanges(t *testing.T) {
	x := circle(t, 6)
	x.kill(100, 6)
	first := x.results(16000)
	require.Contains(t, first[0], "not healed after 15s")
	x.loseSix(17000, "timeout")
	require.True(t, x.m.Figures().Meshed)
	require.Equal(t, first, x.results(20000))
}

func TestTheWaitForARecoveryBeginsWhenTheEngineIsDone(t *testing.T) {
	x := circle(t, 6)
	x.fault(100, fleet.Of(fleet.Start, 7))
	require.Empty(t, x.results(30000))
	x.start(30000, 7)
	require.Empty(t, x.results(44000))
	require.Contains(t, x.results(45000)[0], "not meshed after 15s: peer-7 has 0 neighbors")
}

func TestTheLabsHealDoesNotReconnectAContainer(t *testing.T) {
	x := circle(t, 6)
	six := fleet.Peer{Number: 6, ID: x.id(6), Run: 1, Alive: true, Disconnected: true}
	x.m.Peers(at(100), []fleet.Peer{six})
	x.fault(200, fleet.Of(fleet.Heal))
	require.True(t, x.m.Apart(1, 6))
	six.Disconnected = false
	x.m.Peers(at(300), []fleet.Peer{six})
	require.False(t, x.m.Apart(1, 6))
	require.Equal(t, "isolate 6: peer-6 is already back", x.results(9000)[0])
}

func TestALinkAcrossAPartitionIsReported(t *testing.T) {
	x := circle(t, 6)
	leaks := func() bool {
		return slices.ContainsFunc(x.m.State().Events, func(e Event) bool { return e.Kind == string(fleet.Leak) })
	}
	x.fault(100, fleet.Split([]int{1, 2, 3}, []int{4, 5, 6}))
	x.link(90, 2, 5)
	require.False(t, leaks())
	x.link(9000, 1, 4)
	require.True(t, leaks())
}

func TestAReturnedPeerHasAMessageOnceItReportsThatItHasCaughtUp(t *testing.T) {
	x := circle(t, 6)
	x.kill(100, 6)
	x.loseSix(101, "eof")
	x.say(200, 1, "missed")
	x.start(5000, 6)
	x.link(5001, 6, 1)
	fetched := func(log node.MessageStatus) bool {
		x.status(6000, 6, func(s *node.Status) { s.Messages = log })
		a, err := x.m.Account("missed")
		require.NoError(t, err)
		said := strings.Contains(a.String(), "fetched later by peer-6")
		require.Equal(t, said, a.Held[5] == byte(holdsIt))
		return said
	}
	require.False(t, fetched(node.MessageStatus{State: node.LogLoading, Retained: 1, OldestMS: 5800}))
	require.Empty(t, x.m.State().Peers[5].CaughtUp)
	require.False(t, fetched(node.MessageStatus{State: node.LogComplete, History: 1, Retained: 1, OldestMS: 10}), "its log begins later")
	require.True(t, fetched(node.MessageStatus{State: node.LogComplete, History: 1, Retained: 1, OldestMS: 5800}))
	require.Equal(t, "has fetched 1 message from before its start", x.m.State().Peers[5].CaughtUp)
}

func TestADeliveryThatIsNotCountedIsNotTimedEither(t *testing.T) {
	x := circle(t, 5)
	hello := x.say(100, 1, "hello")
	x.hear(102, 2, 1, "eager", hello)
	x.start(900, 6)
	x.hear(950, 6, 1, "catch-up", hello)
	a, err := x.m.Account("hello")
	require.NoError(t, err)
	require.Equal(t, []float64{2, 2}, []float64{a.TookMS, x.m.State().Messages[0].Took})
}

func TestARunKeepsItsIDWhileTheNextOneStarts(t *testing.T) {
	x := circle(t, 6)
	x.kill(100, 6)
	x.runs[6]++
	x.m.Peers(at(200), []fleet.Peer{{Number: 6, ID: x.id(6), Run: 1}})
	x.event(300, fleet.Started, 6, x.id(6), "")
	require.True(t, x.m.roster.known(6).restarted())
}

func TestAGoodbyeThatIsPolledLateStillDatesAStop(t *testing.T) {
	x := circle(t, 6)
	x.event(200, fleet.Ended, 6, "", "stop")
	x.loseSix(100, "goodbye")
	x.link(104, 5, 2)
	require.Contains(t, x.results(9000)[0], "healed in 4.0 ms;")
}

func TestACopyThatAPeerAcceptsAgainIsShown(t *testing.T) {
	for _, times := range [][]float64{{102, 105, 102, 105}, {105, 102, 105}} {
		x := circle(t, 5)
		hello := x.say(100, 1, "hello")
		for _, ms := range times {
			x.m.Span(x.id(2), x.spanOf(hello, spanProcess, ms, ms, textAttr(attrPeer, x.id(1)), textAttr(attrOutcome, "delivered")))
		}
		a, err := x.m.Account("hello")
		require.NoError(t, err)
		require.Contains(t, a.String(), "in 2.0 ms; 1 duplicate copy")
		require.Contains(t, a.String(), "second copy from peer-1 at 5.0 ms (wrongly accepted as new)")
	}
}

func TestAKillWithoutANewLinkHasNotHealed(t *testing.T) {
	x := circle(t, 6)
	x.kill(100, 6)
	x.loseSix(101, "eof")
	require.Empty(t, x.m.State().Faults[0].Text, "the neighbors may still dial")
	require.Equal(t, []string{"kill 6: the remaining links held; no peer has replaced its lost link"}, x.results(9000))
	figures := x.m.Figures()
	require.Zero(t, figures.RelinkedMS)
	require.Equal(t, []float64{4, 4}, []float64{figures.HealedMS, figures.RecoveredMS})
}

func TestALonePeerHasNotHealed(t *testing.T) {
	x := newTale(t, 1)
	x.event(100, fleet.Ended, 1, "", "stop")
	x.results(9000)
	x.start(10000, 1)
	require.Equal(t, "start 1: it has no link", x.results(19000)[1])
}

func TestLinksHaveNotHeldIfALaterFaultMadeTheMeshWhole(t *testing.T) {
	x := circle(t, 6)
	x.kill(100, 6)
	x.loseSix(101, "eof")
	x.kill(9000, 5)
	for _, neighbor := range []int{1, 3} {
		x.unlink(9001, neighbor, 5, "eof")
	}
	x.kill(10000, 4) // It had not noticed that peer 5 is dead.
	for _, neighbor := range []int{2, 3} {
		x.unlink(10001, neighbor, 4, "eof")
	}
	require.Equal(t, "kill 5: another fault followed", strings.Split(x.results(19000)[1], ";")[0])
}
