package node

import (
	"context"
	"time"

	"hearsay/peer/internal/unanswered"
)

// Flush returns once a long-running peer has every message that this node has accepted so far. That is another peer that has
// run for a second and is not about to stop. The error is the context's, or ErrClosed; the messages may arrive all the same.
// Use errors.Is: a deadline comes with what keeps the node from a link, such as a missing key.
func (n *Node) Flush(ctx context.Context) error {
	done := make(answer, 1)
	q := &n.outgoing
	err := n.call(ctx, func(now time.Time) {
		q.mu.Lock()
		defer q.mu.Unlock()
		q.Flush(now, done)
	})
	if err != nil {
		return err
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		n.tell(func(time.Time) { q.CancelFlush(done) })
		return unanswered.Explain(ctx, n.whyNoLink)
	case <-n.stop:
	}
	select {
	case err := <-done:
		return err
	default:
		return ErrClosed
	}
}
