package node

import (
	"context"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/sending"
	"hearsay/peer/internal/tracing"
	"hearsay/peer/journal"
)

// valueBytesPerTurn bounds the values that SendAll sets in one turn of the loop, since no link gets any of them before its end.
// It is a small part of the smallest log.
const valueBytesPerTurn = MinRetainBytes / 16

// SendAll sends several messages in order, each as [Node.Send] does. It sets many values much faster. Messages of other
// goroutines may come between them. After an error the receipts are those of the posts that were accepted, which are the first
// ones, and the error is that of the next. Then it has not waited for copies; otherwise it waits for all at once.
func (n *Node) SendAll(ctx context.Context, posts []Post) ([]Receipt, error) {
	receipts, err := n.postAll(ctx, posts)
	if err != nil {
		return receipts, err
	}
	var awaited []Receipt
	for i := range posts {
		if n.sendWaits(&posts[i]) {
			awaited = append(awaited, receipts[i])
		}
	}
	return receipts, n.Await(ctx, awaited...)
}

func (n *Node) postAll(ctx context.Context, posts []Post) ([]Receipt, error) {
	receipts := make([]Receipt, 0, len(posts))
	for len(receipts) < len(posts) {
		// The first waits for the table and for room, so the values behind it need not.
		first := posts[len(receipts)]
		receipt, err := n.post(ctx, &first)
		if err != nil {
			return receipts, err
		}
		receipts = append(receipts, receipt)
		if !first.Keep {
			continue
		}
		if receipts, err = n.keepAtOnce(ctx, valuesForOneTurn(posts[len(receipts):]), receipts); err != nil {
			return receipts, err
		}
	}
	return receipts, nil
}

// valuesForOneTurn returns the first posts, as long as they are values without a key.
func valuesForOneTurn(posts []Post) []Post {
	room := valueBytesPerTurn
	for i := range posts {
		p := &posts[i]
		room -= journal.EntryBytes + len(p.Topic) + len(p.Text)
		for _, h := range p.Headers {
			room -= len(h.Key) + len(h.Value)
		}
		if room < 0 || !p.Keep || p.Key != "" {
			return posts[:i]
		}
	}
	return posts
}

// keepAtOnce sets values in one turn, until one would have to wait. It appends their receipts.
func (n *Node) keepAtOnce(ctx context.Context, values []Post, receipts []Receipt) ([]Receipt, error) {
	if len(values) == 0 {
		return receipts, nil
	}
	state := tracing.StateOf(ctx)
	posts := func(yield func(outbox.Post) bool) {
		for _, p := range values {
			n.traceState.add(&p, state)
			if !yield(outbox.Post(p)) {
				return
			}
		}
	}
	collect := func(r outbox.Receipt) { receipts = append(receipts, receiptOf(r)) }
	err := n.sender.PostValues(ctx, posts, sending.Options{Parent: parentOf(ctx), Accepted: collect})
	return receipts, err
}
