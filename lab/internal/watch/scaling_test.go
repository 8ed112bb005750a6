package watch

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"hearsay/internal/core/wire"
	"hearsay/internal/tracelabel"
	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

// scaling is a tale in which time passes in small steps, and traces are written when they are due.
type scaling struct {
	*tale
	ms    float64
	spans []faultSpan
}

// newScaling returns a mesh that has been at rest for a minute.
func newScaling(t *testing.T, peers int) *scaling {
	t.Helper()
	s := &scaling{tale: circle(t, peers)}
	s.pass(time.Minute)
	return s
}

func (s *scaling) pass(d time.Duration) {
	for end := s.ms + float64(d.Milliseconds()); s.ms < end; {
		s.ms += 100
		s.m.begin(at(s.ms))
		s.spans = append(s.spans, s.m.tracer.finishTraces(false)...)
	}
}

func (s *scaling) join(peer int) {
	s.start(s.ms, peer)
	s.link(s.ms+1, peer, 1)
	s.link(s.ms+2, peer, 2)
}

// loseLinks has all neighbors of a peer lose their links to it, and find no peer to dial.
func (s *scaling) loseLinks(peer int, reason string) {
	for _, far := range slices.Sorted(maps.Keys(s.m.roster.known(peer).ends)) {
		neighbor := s.m.roster.numberOf(far)
		s.unlink(s.ms, neighbor, peer, reason)
		s.m.Event(fleet.Event{At: at(s.ms + 1), Kind: fleet.Healed, Peer: neighbor, Took: time.Millisecond, Reason: healSaturated})
	}
}

func (s *scaling) leave(peer int) {
	s.loseLinks(peer, "goodbye")
	s.event(s.ms, fleet.Ended, peer, "", "stop")
}

// stories waits for all traces, and returns the title and the result of each fault.
func (s *scaling) stories() (list []string) {
	s.t.Helper()
	s.pass(time.Minute)
	for _, f := range s.m.State().Faults {
		require.True(s.t, f.Traced, f.Title)
		list = append(list, f.Title+": "+f.Text)
	}
	return list
}

func (s *scaling) steps(kind string) []string {
	f := s.lastFault()
	return spanNames(byStep(s.t, &f, s.spans)[kind])
}

func TestPeersThatJoinOneAfterTheOtherAreOneFault(t *testing.T) {
	for _, c := range []struct {
		last     int
		interval time.Duration
		want     string
	}{
		{7, 0, "peer-7 joined: it has 2 links"},
		{9, 300 * time.Millisecond, "peer-7, peer-8, peer-9 joined: they have 6 links"},
		{20, 0, "14 peers joined: they have 28 links"},
		{20, 5 * time.Second, "14 peers joined: they have 28 links"},
	} {
		s := newScaling(t, 6)
		for peer := 7; peer <= c.last; peer++ {
			s.join(peer)
			s.pass(c.interval)
		}
		require.Equal(t, []string{c.want}, s.stories())
		require.Len(t, s.steps(stepDial), 2*(c.last-6))
		events := s.m.events.ofKinds(string(fleet.Faulted))
		require.Len(t, events, 1)
		require.Equal(t, s.lastFault().Title, events[0].Title)
	}
}

func TestPeersThatLeaveOneAfterTheOtherAreOneFault(t *testing.T) {
	for _, interval := range []time.Duration{0, 700 * time.Millisecond, 1900 * time.Millisecond} {
		s := newScaling(t, 20)
		for peer := 20; peer > 3; peer-- {
			s.leave(peer)
			s.pass(interval)
		}
		require.Equal(t, []string{"17 peers left: the remaining links held"}, s.stories(), interval)
		require.Equal(t, 3, s.lastFault().Neighbors)
	}
}

func TestOnlyLinksBetweenSurvivorsCountAsHealing(t *testing.T) {
	for _, byTheLab := range []bool{false, true} {
		for _, relinks := range []bool{false, true} {
			s := newScaling(t, 9)
			if byTheLab {
				s.fault(s.ms, fleet.Fault{Kind: fleet.Stop, Peers: []int{5, 6, 7, 8, 9}, Leave: true})
			}
			s.leave(5)
			s.link(s.ms+5, 3, 8)
			s.link(s.ms+6, 7, 2)
			s.link(s.ms+7, 6, 9)
			want, dials := "5 peers left: the remaining links held", []string(nil)
			if relinks {
				s.link(s.ms+4, 4, 1)
				want = "5 peers left: healed in 4.0 ms; 1 peer opened a new link"
				dials = []string{"peer-4 dialled peer-1: linked"}
			}
			for peer := 6; peer <= 9; peer++ {
				s.pass(1900 * time.Millisecond)
				s.leave(peer)
			}
			require.Equal(t, []string{want}, s.stories())
			require.ElementsMatch(t, dials, s.steps(stepDial))
			for _, name := range s.steps(stepNoticed) {
				require.Regexp(t, `^peer-[1-4] lost`, name)
			}
		}
	}
}

func TestARoutineDialDuringTheWaitIsNoPartOfTheFault(t *testing.T) {
	s := newScaling(t, 12)
	s.leave(12)
	s.link(s.ms+4, 11, 2)
	s.pass(1200 * time.Millisecond)
	s.link(s.ms, 1, 5)
	s.pass(700 * time.Millisecond)
	s.leave(7)
	s.link(s.ms+4, 6, 9)
	s.pass(4 * time.Second)
	s.link(s.ms, 3, 8)
	require.Equal(t, []string{"peer-7, peer-12 left: healed in 4.0 ms; 2 peers opened new links"}, s.stories())
	require.ElementsMatch(t, []string{"peer-11 dialled peer-2: linked", "peer-6 dialled peer-9: linked"}, s.steps(stepDial))

	s.join(7)
	s.pass(5 * time.Second)
	s.start(s.ms, 12)
	s.link(s.ms-1000, 12, 3) // The lab has seen this peer late.
	s.link(s.ms-1000, 12, 4)
	s.pass(4 * time.Second)
	s.link(s.ms, 7, 10)
	s.pass(time.Minute)
	require.Len(t, s.steps(stepDial), 4)
	require.NotContains(t, s.steps(stepDial), "peer-7 dialled peer-10: linked")
}

func TestHealingTakesAsLongAsTheLongestSingleRecovery(t *testing.T) {
	for _, c := range []struct {
		first, second float64
		want          string
	}{{15, 12, "15 ms"}, {12, 40, "40 ms"}, {1700, 12, "1.7 s"}} {
		s := newScaling(t, 12)
		s.leave(12)
		s.link(s.ms+c.first, 11, 2)
		s.pass(1500 * time.Millisecond)
		s.leave(7)
		s.link(s.ms+c.second, 6, 9)
		require.Equal(t, []string{"peer-7, peer-12 left: healed in " + c.want + "; 2 peers opened new links"}, s.stories())
	}
}

func TestAReturnDuringTheWaitKeepsTheResult(t *testing.T) {
	for _, seenAfter := range []time.Duration{0, 3 * time.Second} {
		s := newScaling(t, 9)
		s.unlink(s.ms-1, 5, 6, "goodbye")
		s.m.Event(fleet.Event{At: at(s.ms + 18), Kind: fleet.Healed, Peer: 5, Took: 19 * time.Millisecond, Reason: healLinked})
		s.leave(6)
		s.link(s.ms+18, 5, 2)
		s.pass(1500 * time.Millisecond)
		s.runs[6]++
		linked := s.ms
		s.event(linked, fleet.LinkUp, 1, s.id(6), "in")
		s.pass(seenAfter)
		require.Equal(t, seenAfter > 0, s.lastFault().Traced)
		s.event(s.ms, fleet.Started, 6, s.id(6), "")
		s.link(linked, 6, 1)
		s.link(linked, 6, 2)
		want := []string{"peer-6 left: healed in 19 ms; 1 peer opened a new link", "peer-6 joined: it has 2 links"}
		require.Equal(t, want, s.stories())
	}
}

func TestAPeerThatOnlyItsNeighborsSawIsCounted(t *testing.T) {
	for name, count := range map[string]string{"peer-12": "6 peers", "cron": "5 peers", "peer-2": "5 peers"} {
		for _, linkSeen := range []bool{false, true} {
			s := newScaling(t, 6)
			for peer := 7; peer <= 11; peer++ {
				s.join(peer)
			}
			s.pass(300 * time.Millisecond)
			if linkSeen {
				s.status(s.ms, 3, func(st *node.Status) {
					st.Links = append(st.Links, node.LinkStatus{ID: s.id(12), Name: name, Dir: "in"})
				})
				s.pass(2 * time.Second)
			}
			for peer := 7; peer <= 11; peer++ {
				s.leave(peer)
			}
			s.unlink(s.ms, 3, 12, "goodbye")
			s.pass(1500 * time.Millisecond)
			s.status(s.ms, 3, func(st *node.Status) {
				st.EndedLinks = []node.EndedLink{
					{ID: s.id(13), Name: "peer-13", Reason: wire.ReasonGoodbye, AgoMS: 30000},
					{ID: s.id(12), Name: name, Reason: wire.ReasonGoodbye, AgoMS: 1500},
				}
			})
			s.pass(time.Minute)
			require.Equal(t, []string{count + " joined", count + " left"}, s.titles(), name)
		}
	}
}

func TestAScalingThatIsUndoneAtOnceCountsItsLastPeer(t *testing.T) {
	linkWith := func(neighbor int) func(*scaling) {
		return func(s *scaling) {
			s.status(s.ms, neighbor, func(st *node.Status) {
				st.Slots = node.SlotStatus{}
				st.Links = append(st.Links, node.LinkStatus{ID: s.id(12), Name: "peer-12", Dir: "in"})
			})
		}
	}
	nothing := func(*scaling) {}
	for name, c := range map[string]struct {
		before, during func(*scaling)
		want           []string
	}{
		"linked only with a peer that leaves": {linkWith(11), nothing, []string{"6 peers joined", "6 peers left"}},
		"stays":                               {linkWith(3), nothing, []string{"6 peers joined", "5 peers left"}},
		"found as it ends": {nothing, func(s *scaling) {
			s.start(s.ms, 12)
			s.pass(700 * time.Millisecond)
			s.leave(12)
		}, []string{"6 peers joined", "6 peers left"}},
		"a return is a new fault": {nothing, func(s *scaling) { s.join(7) }, []string{"5 peers joined", "5 peers left", "peer-7 joined"}},
	} {
		s := newScaling(t, 6)
		for peer := 7; peer <= 11; peer++ {
			s.join(peer)
		}
		c.before(s)
		s.pass(300 * time.Millisecond)
		for peer := 7; peer <= 11; peer++ {
			s.leave(peer)
		}
		s.pass(100 * time.Millisecond)
		c.during(s)
		s.pass(time.Minute)
		require.Equal(t, c.want, s.titles(), name)
	}
}

func TestAPeerIsJoiningUntilTheMeshIsWholeOrItsTimeIsUp(t *testing.T) {
	s := newScaling(t, 6)
	joining := func() (list []int) {
		for _, p := range s.m.Topology().Peers {
			if p.Joining {
				list = append(list, p.Number)
			}
		}
		return list
	}
	s.start(s.ms, 7)
	s.pass(2 * time.Second)
	require.Equal(t, []int{7}, joining())
	s.link(s.ms, 7, 1)
	s.link(s.ms, 7, 2)
	require.Empty(t, joining())
	s.start(s.ms, 8)
	s.pass(traceWithin)
	require.Empty(t, joining(), "a peer that finds no other is a part of its own")
}

func TestASlowMachineGetsALongerWait(t *testing.T) {
	s := newScaling(t, 6)
	for i, seconds := range []time.Duration{4, 11, 14, 16, 0} {
		s.join(7 + i)
		s.pass(seconds * time.Second)
	}
	require.Equal(t, []string{"4 peers joined: they have 8 links", "peer-11 joined: it has 2 links"}, s.stories())
}

func TestTheTraceWaitsForAPeerThatIsOnItsWay(t *testing.T) {
	s := newScaling(t, 6)
	s.leave(6)
	s.loseLinks(5, "goodbye")
	s.link(s.ms+4, 4, 1)
	s.pass(12 * time.Second)
	s.event(s.ms, fleet.Ended, 5, "", "stop")
	s.pass(time.Minute)

	s.join(5)
	s.pass(time.Second)
	s.runs[6]++
	visitor := fleet.Peer{Number: fleet.FirstVisitor, ID: s.id(6), Run: 1, Alive: true, Visitor: true, Started: at(s.ms)}
	s.m.Visitors(at(s.ms), []fleet.Peer{visitor})
	s.event(s.ms, fleet.LinkUp, 1, s.id(6), "in")
	s.pass(11 * time.Second)
	s.event(s.ms, fleet.Started, 6, s.id(6), "")
	require.Equal(t, []string{"peer-5, peer-6 left", "peer-5, peer-6 joined"}, s.titles())
}

func (s *scaling) titles() (list []string) {
	for _, f := range s.m.Faults() {
		list = append(list, f.Title)
	}
	return list
}

func TestSeparateFaultsStaySeparate(t *testing.T) {
	kill := func(s *scaling, peer int) {
		s.loseLinks(peer, "reset")
		s.event(s.ms, fleet.Ended, peer, "", "kill")
	}
	stopByTheLab := func(s *scaling, peer int) {
		s.fault(s.ms, fleet.Of(fleet.Stop, peer))
		s.leave(peer)
	}
	leave := (*scaling).leave
	for _, c := range []struct {
		actions  []func(*scaling, int)
		interval time.Duration
		want     []string
	}{
		{[]func(*scaling, int){kill, kill}, time.Second, []string{"peer-9 was killed", "peer-8 was killed"}},
		{[]func(*scaling, int){stopByTheLab, stopByTheLab}, time.Second, []string{"peer-9 was stopped", "peer-8 was stopped"}},
		{[]func(*scaling, int){leave, kill, leave}, time.Second, []string{"peer-9 left", "peer-8 was killed", "peer-7 left"}},
		{[]func(*scaling, int){leave, leave}, 2100 * time.Millisecond, []string{"peer-9 left", "peer-8 left"}},
	} {
		s := newScaling(t, 9)
		for i, act := range c.actions {
			act(s, 9-i)
			s.pass(c.interval)
		}
		require.Equal(t, c.want, s.titles())
	}
}

func TestAPeerThatAnswersLateDoesNotSplitAJoin(t *testing.T) {
	s := newScaling(t, 6)
	s.join(7)
	s.pass(time.Second)
	s.event(s.ms, fleet.Paused, 3, "", "")
	s.pass(time.Second)
	s.event(s.ms, fleet.Resumed, 3, "", "")
	s.pass(time.Second)
	s.join(8)
	require.Equal(t, "peer-7, peer-8 joined: they have 4 links", s.stories()[0])
	first := s.m.Faults()[0]
	require.Len(t, byStep(t, &first, s.spans)[stepDial], 4)
}

func TestTheFirstPeersAreNoFault(t *testing.T) {
	s := &scaling{tale: circle(t, 5)}
	for peer := 6; peer <= 8; peer++ {
		s.pass(10 * time.Second)
		s.join(peer)
	}
	require.Empty(t, s.titles())
	s.m.formation.close()
	s.join(9)
	require.Equal(t, []string{"peer-9 joined"}, s.titles())
}

func TestAJoinDoesNotBeginWithADialBetweenPeersThatLeft(t *testing.T) {
	s := newScaling(t, 9)
	s.leave(9)
	s.loseLinks(8, "goodbye")
	s.loseLinks(5, "goodbye")
	s.link(s.ms+50, 8, 5)
	s.event(s.ms+60, fleet.Ended, 8, "", "stop")
	s.event(s.ms+60, fleet.Ended, 5, "", "stop")
	s.pass(time.Minute)
	began := millis(at(s.ms))
	s.join(8)
	s.pass(time.Minute)
	require.InDelta(t, began, s.lastFault().At, 1)
}

func TestThePageGetsTheTracesOfPeoplesLastMessages(t *testing.T) {
	x := circle(t, 6)
	var want []string
	for i := range maxPersonTraces + 5 {
		for _, sender := range []tracelabel.Sender{tracelabel.Person, tracelabel.Probe, ""} {
			peer, ms := 1+i%6, float64(100+i)
			w := x.words(ms, peer, fmt.Sprint(i))
			span := x.spanOf(w, spanPublish, ms, ms, textAttr(tracelabel.SenderKey, string(sender)))
			x.m.Span(x.id(peer), span)
			x.m.Span(x.id(peer), span) // An exporter may send a span twice.
			if sender == tracelabel.Person {
				want = slices.Insert(want, 0, w.TraceID)
			}
		}
	}
	require.Equal(t, want[:maxPersonTraces], x.m.State().PersonTraces)
	require.Equal(t, want[:maxPersonTraces], x.m.Flush(at(1000)).PersonTraces)
}
