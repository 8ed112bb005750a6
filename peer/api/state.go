package api

import (
	"context"
	"io"

	"hearsay/peer/node"
)

// stateNotice says that the peer is alone, is catching up, or has caught up again.
type stateNotice struct {
	State node.LogState `json:"state"`
}

// stateTeller follows the peer's state for one stream. The zero value tells nothing.
type stateTeller struct {
	changes <-chan node.LogState // nil once it is closed
	latest  node.LogState        // by the last change
	told    node.LogState        // as the client knows it
}

func watchState(ctx context.Context, n *node.Node) stateTeller {
	t := stateTeller{changes: n.WatchState(ctx), latest: node.LogComplete, told: node.LogComplete}
	select {
	case state, open := <-t.changes: // a peer that is alone or behind says so at once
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

// tellState writes a notice if the state has changed. Nothing may be waiting in untilLoss.
func (n *notifier) tellState(w io.Writer) {
	if n == nil || n.state.latest == n.state.told {
		return
	}
	n.state.told = n.state.latest
	writeNotice(w, n.events, "state", stateNotice{State: n.state.latest})
}
