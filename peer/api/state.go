package api

import (
	"context"
	"io"

	"hearsay/peer/node"
)

// stateNotice tells a subscriber that the peer has no neighbor, is catching up with its neighbors,
// or has caught up again.
type stateNotice struct {
	State node.LogState `json:"state"`
}

// stateTeller tracks the peer's catch-up state for one stream. The zero value reports nothing.
type stateTeller struct {
	changes <-chan node.LogState // changes is set to nil once the channel is closed.
	latest  node.LogState        // latest is the last state received from changes.
	told    node.LogState        // told is the last state sent to the client.
}

func watchState(ctx context.Context, n *node.Node) stateTeller {
	t := stateTeller{changes: n.WatchState(ctx), latest: node.LogComplete, told: node.LogComplete}
	select {
	case state, open := <-t.changes: // A peer that is alone or behind reports that immediately.
		t.received(state, open)
	default:
	}
	return t
}

func (t *stateTeller) received(state node.LogState, open bool) {
	if !open {
		t.changes = nil
		return
	}
	t.latest = state
}

// tellState writes a notice if the peer's catch-up state has changed since the last notice. The
// goroutine that untilLoss starts writes n.state, so tellState must not run until that goroutine is
// stopped.
func (n *notifier) tellState(w io.Writer) {
	if n == nil || n.state.latest == n.state.told {
		return
	}
	n.state.told = n.state.latest
	writeNotice(w, n.events, "state", stateNotice{State: n.state.latest})
}
