package rounds

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestANewcomerAsksForOneSliceAtATime(t *testing.T) {
	m := &testMesh{t: t}
	a, n := m.addComplete("a", "x", "y"), m.add("n")
	m.link(a, n)
	m.run(time.Minute)
	m.wantSaid("a round",
		"a: complete", "n: incomplete", "n: SUMS", "n: incomplete",
		"a: VALUE x", "a: SYNCED 0", "n: next", "a: VALUE y", "a: SYNCED 2", "n: complete")
	m.want(n, Complete, 2)
	m.run(time.Hour)
	m.wantSaid("equal tables cost nothing")
	if _, due := n.Deadline(); due {
		t.Error("a peer at rest has a deadline")
	}
}

func TestANewcomerDoesNotSendBackWhatItLoads(t *testing.T) {
	m := &testMesh{t: t}
	a, n := m.addComplete("a"), m.add("n")
	for i := range 2000 { // they take seconds
		m.write(fmt.Sprint(i), "x", a)
	}
	m.write("its own", "x", n)
	m.link(a, n)
	m.run(time.Minute)
	m.want(a, Complete, 2001)
	if sent := n.Stats().Sent; sent > 50 {
		t.Errorf("it has sent %d values, and one bucket has about 8", sent)
	}
}

// pair returns two complete peers with the same two values, at rest.
func pair(t *testing.T) (m *testMesh, a, b *testPeer) {
	m = &testMesh{t: t}
	a, b = m.addComplete("a", "x", "y"), m.add("b")
	m.link(a, b)
	m.run(time.Minute)
	m.said = nil
	return m, a, b
}

func TestAChangeThatMessagesBringNeedsNoRound(t *testing.T) {
	m, a, b := pair(t)
	m.write("x", "new", a, b)
	m.run(time.Minute)
	m.wantSaid("each tells its digest", "a: complete", "b: complete")
}

func TestOnlyTheBucketThatDiffersIsSent(t *testing.T) {
	m, a, _ := pair(t)
	m.write("y", "", a)
	m.run(time.Minute)
	m.wantSaid("a deletion whose message was lost", "a: complete", "b: SUMS", "a: VALUE y", "a: SYNCED 2", "b: complete")
}

func TestNeighborsTakeTheHighestFloorWithoutARound(t *testing.T) {
	m, a, b := pair(t)
	m.write("y", "", a, b)
	a.table.RaiseFloor(m.writes)
	m.run(time.Minute)
	m.wantSaid("the floor comes first", "a: floor 3", "a: complete", "b: floor 3", "b: complete")
	if b.table.Len() != 1 {
		t.Errorf("b has %d entries", b.table.Len())
	}
}

func TestATableIsNeverCompleteWithSomeValues(t *testing.T) {
	m := &testMesh{t: t}
	last := m.addComplete("a", "1", "2", "3", "4")
	for _, name := range []string{"b", "c", "d"} {
		next := m.add(name)
		m.link(last, next)
		last = next
	}
	m.runUntil(time.Minute, func() bool {
		for _, p := range m.peers {
			if p.State() != Loading {
				m.want(p, Complete, 4)
			}
		}
		return false
	})
	m.want(last, Complete, 4)
	if got := last.Stats(); got.Rounds != 1 || got.Received != 4 {
		t.Errorf("the end of the chain counts %+v", got)
	}
}

// interrupted returns a newcomer that has got one of three values.
func interrupted(t *testing.T) (m *testMesh, source, n *testPeer) {
	m = &testMesh{t: t}
	source, n = m.addComplete("a", "x", "y", "z"), m.add("n")
	m.link(source, n)
	m.runUntil(time.Minute, func() bool { return n.table.Len() == 1 })
	return m, source, n
}

func TestAnInterruptedRoundGoesOnWhereItWas(t *testing.T) {
	m, a, n := interrupted(t)
	m.cut(a, n)
	m.run(sourceMemory - time.Second)
	m.want(n, Loading, 1)
	m.link(a, n)
	m.run(time.Second)
	m.want(n, Complete, 3)
	if got := n.Stats().Received; got != 3 {
		t.Errorf("%d values came", got)
	}
}

func TestNewcomersThatLostTheirSourceWaitForIt(t *testing.T) {
	m, a, n := interrupted(t)
	m.cut(a, n)
	other := m.add("other")
	m.link(n, other)
	m.run(sourceMemory - time.Second)
	m.want(n, Loading, 1)
	m.want(other, Loading, 1)
	m.run(2 * sourceMemory)
	m.want(n, Complete, 1)
	m.want(other, Complete, 1)
}

// interruptedChain is like interrupted, but the newcomer n has a chain of two more newcomers behind it.
func interruptedChain(t *testing.T) (m *testMesh, source, n, last *testPeer) {
	m = &testMesh{t: t}
	source, n = m.addComplete("a", "x", "y", "z"), m.add("n")
	middle := m.add("middle")
	last = m.add("last")
	m.link(source, n)
	m.link(n, middle)
	m.link(middle, last)
	m.runUntil(time.Minute, func() bool { return n.table.Len() == 1 && last.Awaits() })
	m.want(n, Loading, 1)
	return m, source, n, last
}

func TestAllNewcomersBehindAFailedLinkWait(t *testing.T) {
	m, a, n, last := interruptedChain(t)
	m.cut(a, n)
	m.run(sourceMemory - time.Second)
	m.want(n, Loading, 1)
	m.want(last, Loading, 1)
}

func TestTheWaitForALostSourceEndsOnceItsValuesHaveArrived(t *testing.T) {
	m := &testMesh{t: t}
	a, n, last := m.addComplete("a"), m.add("n"), m.add("last")
	m.write("x", "x", a)
	m.write("y", "x", a)
	m.write("z", "x", a, last)
	m.link(a, n)
	m.runUntil(time.Minute, func() bool { return n.table.Len() == 2 })
	m.cut(a, n)
	m.run(time.Minute)
	m.want(n, Loading, 2)

	m.link(n, last)
	m.run(5 * time.Second)
	m.want(n, Complete, 3)
	m.want(last, Complete, 3)
}

func TestASourceThatHasStoppedIsAwaitedOnlyWhileTheMeshMends(t *testing.T) {
	m, a, n, last := interruptedChain(t)
	m.unlink(a, n, Ending{})
	m.run(sourceLostAfter - time.Second)
	m.want(n, Loading, 1)
	m.want(last, Loading, 1)
	m.run(2 * time.Second)
	m.want(n, Complete, 1)
	m.want(last, Complete, 1)
}

func TestAPeerThatStopsDoesNotPassItsWaitOn(t *testing.T) {
	m, a, n, last := interruptedChain(t)
	n.Leaving()
	m.cut(a, n)
	m.run(time.Second)
	m.unlink(n, m.peers[2], Ending{})
	m.run(sourceLostAfter + time.Second)
	m.want(last, Complete, 1)
}

func TestAPeerThatStopsIsNoPathToACompleteTable(t *testing.T) {
	m, a, n := interrupted(t)
	a.frozen = true
	n.Leaving()
	next := m.add("next")
	m.link(n, next)
	m.run(firstWithout + time.Second)
	m.want(next, Loading, 1)
	m.cut(n, next)
	m.link(next, m.add("other"))
	m.run(time.Second)
	m.want(next, Complete, 1)
}

func TestSavedValuesAreAwaitedUntilTheirPeerHasRestarted(t *testing.T) {
	m, a, n := interrupted(t)
	other := m.add("other")
	m.link(a, other)
	m.link(n, other)
	a.frozen = true
	m.unlink(a, n, Ending{AmongDisks: true})
	m.runUntil(time.Second, other.Awaits)
	m.unlink(a, other, Ending{AmongDisks: true})
	m.run(sourceMemory / 2)
	m.want(n, Loading, 1)

	restarted := m.restart("a", "x", "y", "z")
	m.link(restarted, n)
	m.run(time.Second)
	m.want(n, Complete, 3)
}

func TestASourceIsLostOnceTheMeshHasHadTimeToMend(t *testing.T) {
	m, a, n := interrupted(t)
	m.cut(a, n)
	m.link(n, m.add("other"))
	for _, step := range []struct {
		run  time.Duration
		lost bool
	}{{sourceLostAfter / 2, false}, {2 * sourceLostAfter, true}, {2 * sourceMemory, false}} {
		m.run(step.run)
		m.turn(n)
		if lost := n.HasLostSource(); lost != step.lost {
			t.Errorf("after %v more, the source is lost: %v, want %v", step.run, lost, step.lost)
		}
	}
}

func TestASilentNeighborIsPassedOver(t *testing.T) {
	m, a, n := interrupted(t)
	a.frozen = true
	m.link(m.addComplete("b", "x", "y", "z"), n)
	m.run(progressTimeout - time.Second)
	m.want(n, Loading, 1)
	m.run(2 * time.Second)
	m.want(n, Complete, 3)
}

func TestAfterABlackoutTheFirstTableHasWhatAllHave(t *testing.T) {
	m := &testMesh{t: t}
	a, b, empty := m.add("a"), m.add("b"), m.add("empty")
	m.write("x", "1", a)
	m.write("y", "2", b)
	m.link(a, empty)
	m.link(a, b)
	m.runUntil(time.Minute, func() bool { return empty.State() != Loading })
	m.want(empty, Complete, 2)
}

func TestAPeerIsAloneAfterItsSearchAndLoadsWhenANeighborComes(t *testing.T) {
	m := &testMesh{t: t}
	n := m.add("n")
	m.run(searchFor - latency)
	m.want(n, Loading, 0)
	m.run(latency)
	m.want(n, Alone, 0)
	a := m.addComplete("a", "x")
	m.link(a, n)
	m.run(latency)
	m.want(n, Loading, 0)
	m.run(time.Second)
	m.want(n, Complete, 1)
	m.cut(a, n)
	m.run(0)
	m.want(n, Alone, 1)
}

func TestTablesWithoutRoomSaySoUntilValuesAreDeleted(t *testing.T) {
	m, a, b := pair(t)
	large := strings.Repeat("x", 20<<20) // a table has room for one. They are deleted before a round could send them
	m.write("of a", large, a, b)
	m.write("of b", large, b, a)
	m.run(0)
	m.want(a, Overflowed, 3)
	m.want(b, Overflowed, 3)
	m.write("of a", "", a, b)
	m.write("of b", "", a, b)
	m.run(time.Hour)
	m.want(a, Complete, 2)
	m.want(b, Complete, 2)
}

func TestFramesOutOfTurnAreRefused(t *testing.T) {
	m, a, b := pair(t)
	sums := wire.Frame{Verb: wire.VerbSums, Round: wire.Round{Sums: new(wire.Sums)}}
	var got []bool
	for _, f := range []wire.Frame{{Verb: wire.VerbValue}, {Verb: wire.VerbSynced}, {Verb: wire.VerbSums}, sums, sums} {
		got = append(got, a.Receive(m.now, b.conn, &f))
	}
	if !slices.Equal(got, []bool{false, false, false, true, false}) || a.Receive(m.now, 99, &sums) {
		t.Errorf("it takes %v", got)
	}
}

func TestALonePeerDoesNotWaitForAVisitorThatHasLeft(t *testing.T) {
	m := &testMesh{t: t}
	lone, visitor := m.add("lone"), m.add("visitor")
	visitor.completion.visitor = true
	m.write("x", "new", visitor)
	m.link(lone, visitor)
	m.run(5 * time.Second)
	m.cut(lone, visitor)
	m.run(5 * time.Second)
	m.want(lone, Alone, 1)
}

func TestAVisitorDoesNotMakeALonePeerComplete(t *testing.T) {
	m := &testMesh{t: t}
	lone, visitor := m.add("lone"), m.add("visitor")
	visitor.completion.visitor = true
	m.write("x", "old", lone)
	m.link(lone, visitor)
	m.run(time.Minute)
	m.want(visitor, Complete, 1)
	m.want(lone, Alone, 1)
	if lone.completion.complete {
		t.Error("at its first link it would answer with old values, and no sign")
	}
}
