package node

import (
	"context"
	"slices"
	"time"
)

// flushWaiter is a call of Flush that waits.
type flushWaiter struct {
	messages  uint64 // how many this node had accepted when it was called
	transient uint64 // likewise
	done      chan struct{}
}

// Flush returns once a long-running peer has every message that this node has accepted so far. That is another peer that has
// run for a second and is not about to stop. The error is the context's, or ErrClosed; the messages may arrive all the same.
func (n *Node) Flush(ctx context.Context) error {
	w := &flushWaiter{done: make(chan struct{})}
	err := n.call(ctx, func(now time.Time) {
		w.messages = n.mesh.Published() + uint64(n.outgoing.left())
		n.mesh.Flush(now, w.messages)
		w.transient = n.transient.sent.Load()
		n.mesh.FlushTransient(now, w.transient)
		n.flushes = append(n.flushes, w)
	})
	if err != nil {
		return err
	}
	select {
	case <-w.done:
		return nil
	case <-ctx.Done():
		n.tell(func(time.Time) {
			n.flushes = slices.DeleteFunc(n.flushes, func(other *flushWaiter) bool { return other == w })
		})
		return context.Cause(ctx)
	case <-n.stop:
	}
	select {
	case <-w.done:
		return nil
	default:
		return ErrClosed
	}
}

// endFlushes lets the calls of Flush return whose messages are confirmed. They wait in the order of their messages.
func (n *Node) endFlushes() {
	for len(n.flushes) > 0 && n.flushes[0].messages <= n.mesh.Confirmed() && n.flushes[0].transient <= n.mesh.ConfirmedTransient() {
		close(n.flushes[0].done)
		n.flushes = n.flushes[1:]
	}
}
