package rounds

import (
	"slices"
	"testing"
	"time"
)

func TestOnlyATableThatWasCompleteIsServedWithoutItsSource(t *testing.T) {
	for past, want := range map[Past]State{Whole: Alone, Partial: Loading, Unmet: Loading} {
		for _, how := range []Ending{{AmongDisks: true}, {Broke: true}} {
			m, a, n := interrupted(t)
			n.Restore(m.now, past)
			m.run(0)
			m.want(n, Loading, 1)
			m.unlink(a, n, how)
			m.run(2 * time.Second)
			m.want(n, want, 1)

			newcomer := m.add("newcomer")
			m.link(n, newcomer)
			for m.now < sourceMemory-3*time.Second {
				m.run(2 * time.Second)
				m.want(n, want, 1)
				m.want(newcomer, Loading, 1)
			}
			if names := n.Awaited(nil); !slices.Equal(names, []string{"a"}) {
				t.Errorf("the peer awaits %q", names)
			}
			m.link(a, n)
			m.run(time.Second)
			m.wantAll([]*testPeer{n, newcomer}, Complete, 3)
		}
	}
}

func TestASiteOfOneMachineCountsAsCompleteOnceItHasAValue(t *testing.T) {
	for past, want := range map[Past]bool{Unmet: true, Partial: false} {
		m := &testMesh{t: t}
		n := m.add("n")
		n.Restore(0, past)
		m.run(time.Minute)
		if n.WasComplete() {
			t.Error("a new machine that has yet to find its site counts as complete")
		}
		m.write("x", "1", n)
		m.run(time.Second)
		if n.WasComplete() != want {
			t.Errorf("with the past %v, WasComplete is %v", past, !want)
		}
	}
}
