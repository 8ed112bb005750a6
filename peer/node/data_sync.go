package node

import (
	"context"
	"errors"
	"fmt"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/sending"
)

// Sync returns once every message that this node has accepted is on its disk, and would survive a power cut. So are those
// that it has received, unless the disk is far behind. Calls that wait at the same time share one sync.
//
// The error is ErrNotSaved with its cause, ErrClosed or the context's. It leaves open whether the messages are saved and
// delivered: to repeat one safely, send it with a key. Without Config.Data, Sync always fails.
//
// If the disk fails for so long that accepted messages leave the log unsaved, they are never saved. Sync cannot know which
// messages its caller means, so from then on it still syncs, and always returns ErrNotSaved. [Node.SyncMessages] fails only for
// those messages. A message with a key is never among them.
func (n *Node) Sync(ctx context.Context) error {
	if n.store == nil {
		return errNoData
	}
	err := n.awaitSync(ctx, n.sender.All())
	if errors.Is(err, outbox.ErrEvicted) {
		return fmt.Errorf("%w; Sync speaks for all messages since the start, so ask SyncMessages about later ones, or restart the node", err)
	}
	return err
}

// SyncMessages is [Node.Sync] for the messages of the receipts, which this node has returned. It does not wait for later
// messages, and does not fail because others are lost. Transient messages are not saved, so it does not wait for them.
func (n *Node) SyncMessages(ctx context.Context, receipts ...Receipt) error {
	if n.store == nil {
		return errNoData
	}
	messages, err := n.sender.Spans(inOutbox(receipts))
	if err != nil || len(messages) == 0 && len(receipts) > 0 {
		return err
	}
	return n.awaitSync(ctx, messages)
}

func (n *Node) awaitSync(ctx context.Context, messages []outbox.Span) error {
	err := n.store.writer.Wait(ctx, messages)
	if err == nil || errors.Is(err, ErrClosed) || err == context.Cause(ctx) {
		return err
	}
	return sending.NotSaved(err)
}
