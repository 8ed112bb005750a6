package node

import (
	"context"
	"fmt"

	"hearsay/internal/core/wire"
)

// PublishAll publishes several texts in order, each as [Node.Publish] does. Messages from other goroutines may be interleaved
// with them. If any text is too long, nothing is published. After any other error, PublishAll returns the receipts of the texts
// that were accepted before the error.
func (n *Node) PublishAll(ctx context.Context, texts [][]byte) ([]Receipt, error) {
	for _, text := range texts {
		if len(text) > wire.MaxBody {
			return nil, fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLong, len(text), wire.MaxBody)
		}
	}
	if len(texts) == 0 {
		return nil, nil
	}
	receipts := make([]Receipt, 0, len(texts))
	for _, text := range texts {
		var receipt Receipt
		if err := n.postText(ctx, text, &receipt); err != nil {
			return receipts, err
		}
		receipts = append(receipts, receipt)
	}
	if n.cfg.Copies > 0 {
		return receipts, n.Await(ctx, receipts...)
	}
	return receipts, nil
}
