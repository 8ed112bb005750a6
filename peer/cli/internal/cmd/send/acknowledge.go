package send

import (
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/peer/node"
)

// awaitedAtOnce and awaitedBytesAtOnce limit how many messages and bytes `send --once --copies`
// sends before it waits for acknowledgements. With higher limits, the neighbors could evict the
// first messages from their logs before the sender has confirmed its copies.
const (
	awaitedAtOnce      = 1024
	awaitedBytesAtOnce = node.MinRetainBytes / 4
)

// unacknowledged tracks the sent messages that are waiting for an acknowledgement.
type unacknowledged struct {
	node     *node.Node
	within   time.Duration
	receipts []node.Receipt
	bytes    int
}

func (u *unacknowledged) add(post *node.Post, receipt node.Receipt) error {
	if post.Copies <= 0 {
		return nil
	}
	u.receipts = append(u.receipts, receipt)
	u.bytes += len(post.Text)
	if len(u.receipts) < awaitedAtOnce && u.bytes < awaitedBytesAtOnce {
		return nil
	}
	return u.await()
}

func (u *unacknowledged) await() error {
	ctx, cancel := context.WithTimeoutCause(context.Background(), u.within, fmt.Errorf("--timeout %v is over", u.within))
	defer cancel()
	err := u.node.Await(ctx, u.receipts...)
	for errors.As(err, new(*node.CopiesError)) && ctx.Err() == nil {
		err = u.node.Await(ctx, u.receipts...)
	}
	u.receipts = u.receipts[:0]
	u.bytes = 0
	if err != nil {
		return fmt.Errorf("%w; what was published stays published, so a retry makes a second message", err)
	}
	return nil
}
