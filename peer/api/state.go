package api

import (
	"context"
	"io"

	"hearsay/peer/node"
)

// stateNotice says that the peer is alone, or has caught up again.
type stateNotice struct {
	State node.LogState `json:"state"`
}

// stateTeller follows the peer's state for one stream. The zero value tells nothing.
type stateTeller struct {
	changes <-chan node.LogState // nil once it is closed
	alone   bool                 // by the last change
	told    bool                 // the client takes the peer for alone
}

func watchState(ctx context.Context, n *node.Node) stateTeller {
	t := stateTeller{changes: n.WatchState(ctx)}
	select {
	case state, open := <-t.changes: // a peer that is alone says so at once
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
	t.alone = state == node.LogAlone
}

// tellState writes a notice if the state has changed. Nothing may be waiting in untilLoss.
func (n *notifier) tellState(w io.Writer) {
	if n == nil || n.state.alone == n.state.told {
		return
	}
	n.state.told = n.state.alone
	line := stateNotice{State: node.LogComplete}
	if n.state.alone {
		line.State = node.LogAlone
	}
	writeNotice(w, n.events, "state", line)
}
