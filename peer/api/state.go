package api

import (
	"context"
	"io"
	"sync/atomic"

	"hearsay/peer/node"
)

// stateNotice tells a subscriber that the peer has no neighbor, is catching up with its neighbors,
// or has caught up again.
type stateNotice struct {
	State node.LogState `json:"state"`
}

// stateTeller tracks the peer's catch-up state for one stream. The zero value reports nothing.
type stateTeller struct {
	latest atomic.Pointer[node.LogState] // latest is the last state that the peer has reported, or nil.
	told   node.LogState                 // told is the last state sent to the client.
}

// watch records the peer's present state, and returns the later ones.
func (t *stateTeller) watch(ctx context.Context, n *node.Node) <-chan node.LogState {
	t.told = node.LogComplete
	states := n.WatchState(ctx)
	select {
	case state, open := <-states: // A peer that is alone or behind reports that immediately.
		if open {
			t.latest.Store(&state)
		}
	default:
	}
	return states
}

// tellState writes a notice if the peer's catch-up state has changed since the last notice.
func (n *notifier) tellState(w io.Writer) {
	if n == nil {
		return
	}
	if latest := n.state.latest.Load(); latest != nil && *latest != n.state.told {
		n.state.told = *latest
		writeNotice(w, n.events, "state", stateNotice{State: *latest})
	}
}
