package node

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// nextState is empty if none comes.
func nextState(states <-chan LogState) LogState {
	select {
	case state := <-states:
		return state
	case <-time.After(time.Minute):
		return ""
	}
}

func wantState(t *testing.T, states <-chan LogState, want LogState) {
	t.Helper()
	if got := nextState(states); got != want {
		t.Fatalf("the next state is %q, want %q", got, want)
	}
}

func cutAll(netip.Addr, netip.Addr) bool { return true }

func TestWatchStateTellsOfACutAndOfTheCatchUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLAN(t, 1, 2, nil)
		screen, till := l.nodes[0], l.nodes[1]
		states := screen.WatchState(t.Context())
		wantState(t, states, "") // a start in company is no news

		l.net.partition(cutAll)
		wantState(t, states, LogAlone)
		till.sendSome(t, 3000)
		l.net.partition(nil)
		got := nextState(states)
		if got == LogLoading { // only if a look at the state falls into the catch-up
			got = nextState(states)
		}
		if got != LogComplete {
			t.Fatalf("after the heal the state is %q, want %q", got, LogComplete)
		}
		if got := screen.mustStatus().Messages.Retained; got != 3000 {
			t.Errorf("it has caught up with %d of 3000 messages", got)
		}
	})
}

func TestWatchStateBeginsWithAloneAndEndsWithItsContextOrNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newLAN(t, 1, 1, nil).nodes[0]
		first := n.WatchState(t.Context())
		wantState(t, first, LogAlone)

		ctx, cancel := context.WithCancel(t.Context())
		second := n.WatchState(ctx)
		if len(second) != 1 {
			t.Error("a watch of a lone node does not begin with its state")
		}
		cancel()
		for range second {
		}
		must(t, n.call(t.Context(), func(time.Time) {
			if len(n.states.watchers) != 1 {
				t.Errorf("%d watchers are left", len(n.states.watchers))
			}
		}))
		must(t, n.Close())
		for range first {
		}
		for range n.WatchState(t.Context()) {
		}
	})
}
