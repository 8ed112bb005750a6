package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// Header is one header of a message.
type Header = wire.Header

// The errors of Send, besides those of Publish and PublishOnce. Use errors.Is: each comes with the cause and the limit.
var (
	// ErrBadTopic is for a topic, a filter or a header that cannot be used.
	ErrBadTopic = wire.ErrBadTopic
	// ErrTooManyValues is for a value for which the table of kept values has no room.
	ErrTooManyValues = journal.ErrTooManyValues
)

var errNoValues = errors.New("a node with SendOnly receives nothing, so it does not know the kept values: leave SendOnly out")

// Post is a message to be sent.
type Post struct {
	// Topic is what readers filter by, such as prices/eu: see wire.CheckTopic. Without one the message is a plain one.
	Topic string
	// Headers need a Topic.
	Headers []Header
	// Keep makes Text the topic's current value, on all peers. An empty Text deletes that.
	Keep bool
	// Key, if it is not empty, makes a repetition harmless, as that of PublishOnce does.
	Key string
	// Text is the payload.
	Text []byte
}

// Check says why Send would refuse p, whatever the state of the node.
func (p *Post) Check() error {
	room := wire.MaxBody
	if p.Topic != "" || p.Keep || len(p.Headers) > 0 {
		size, err := p.head().Check()
		if err != nil {
			return err
		}
		room -= size
	}
	if p.Keep {
		room -= wire.KeptRoom
	}
	switch {
	case len(p.Text) <= room:
		return nil
	case p.Topic == "":
		return fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLong, len(p.Text), room)
	}
	return fmt.Errorf("%w: %d bytes, the limit is %d, of which %d are left beside its topic and headers", ErrTooLong, len(p.Text), wire.MaxBody, room)
}

func (p *Post) head() *wire.Head { return &wire.Head{Topic: p.Topic, Headers: p.Headers} }

// Send is Publish for a message with a topic and headers. A publisher's messages keep their order across topics.
//
// A value that is kept replaces the one that this node knows, whatever the clocks say. So a node that has just started first
// waits for the values of the mesh, as Values does.
func (n *Node) Send(ctx context.Context, p Post) (Receipt, error) {
	if p.Key != "" {
		return n.sendOnce(ctx, &p)
	}
	return n.post(ctx, &p)
}

// post is Send without a look at the key.
func (n *Node) post(ctx context.Context, p *Post) (Receipt, error) {
	if err := p.Check(); err != nil {
		return Receipt{}, err
	}
	switch {
	case p.Topic == "":
		return n.enqueue(ctx, nil, p.Text, p.Key)
	case p.Keep:
		return n.keep(ctx, p)
	}
	return n.enqueue(ctx, p.head(), p.Text, p.Key)
}

// keep sets a value. Its version comes from the table, so it is queued on the loop, when all before it is in the table.
func (n *Node) keep(ctx context.Context, p *Post) (Receipt, error) {
	if err := n.awaitValues(ctx); err != nil {
		return Receipt{}, err
	}
	for {
		var receipt Receipt
		var refusal error
		callErr := n.call(ctx, func(now time.Time) { receipt, refusal = n.queueValue(ctx, now, p) })
		if err := cmp.Or(callErr, refusal); err != nil || receipt.Seq > 0 {
			return receipt, err
		}
		select {
		case <-time.After(publishRetry):
		case <-ctx.Done():
			return Receipt{}, context.Cause(ctx)
		}
	}
}

// queueValue returns no receipt and no error while other peers cannot take what was accepted before.
func (n *Node) queueValue(ctx context.Context, now time.Time, p *Post) (Receipt, error) {
	n.publishQueued()
	q := &n.outgoing
	if len(q.taken) > 0 && !n.valueMayQueue() {
		return Receipt{}, nil
	}
	head := p.head()
	var err error
	if head.Version, err = n.mesh.Log().NextVersion(now, head, len(p.Text)); err != nil {
		return Receipt{}, err
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return Receipt{}, ErrClosed
	}
	receipt := q.add(head, p.Text, parentOf(ctx))
	n.noteKey(p.Key)
	q.lastValue = q.count
	return receipt, nil
}

// identity is the same for two posts if they say the same.
func (p *Post) identity() []byte {
	head := p.head()
	if p.Keep {
		head.Version = 1
	}
	return append(wire.AppendHead(nil, head), p.Text...)
}
