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
	// ErrBadPost is for a time to live that cannot be, and for options that contradict each other.
	ErrBadPost = errors.New("the message cannot be sent so")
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

	// Transient makes it a transient message: it keeps its publisher's order, comes at most once and survives a cut of a few
	// seconds, but touches no disk and evicts no event. A reader that is away misses it, and so do peers of earlier releases. With
	// Keep it sets the value, and leaves no history. It cannot have a Key.
	Transient bool
	// TTL is the age at which the message expires, from a millisecond to wire.MaxTTL: no reader gets it later, and a value is then
	// deleted. Zero is never. It needs a Topic.
	TTL time.Duration
	// Hidden keeps the message from readers without filters, and from Values without any. It needs a Topic. A transient message
	// under $hearsay/ is always hidden.
	Hidden bool

	// Replaces is the ID of the message that set the topic's value. With it, Send fails with ErrReplaced if this node has another
	// value by now, and the new value loses to any that another peer has set later. It needs Keep.
	Replaces string
}

// Check says why Send would refuse p, whatever the state of the node.
func (p *Post) Check() error {
	if err := p.checkKind(); err != nil {
		return err
	}
	room := wire.MaxBody
	if p.Topic != "" || p.Keep || len(p.Headers) > 0 {
		size, err := p.head().Check()
		if err != nil {
			return err
		}
		room -= size
	}
	if p.Keep || p.TTL > 0 || p.Hidden {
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

func (p *Post) checkKind() error {
	switch {
	case p.Transient && p.Key != "":
		return fmt.Errorf("%w: a transient message is on no disk, so it cannot have an id: leave one of them out", ErrBadPost)
	case p.TTL != 0 && (p.TTL < time.Millisecond || p.TTL > wire.MaxTTL):
		return fmt.Errorf("%w: the time to live is %v, and its limits are 1ms and %s", ErrBadPost, p.TTL, days(wire.MaxTTL))
	case p.Replaces != "" && !p.Keep:
		return fmt.Errorf("%w: only a kept message replaces another: set Keep", ErrBadPost)
	case p.TTL != 0 && p.Keep && len(p.Text) == 0:
		return fmt.Errorf("%w: a deletion has no time to live: leave that out", ErrBadPost)
	case (p.TTL != 0 || p.Hidden) && p.Topic == "":
		return fmt.Errorf("%w: a message with a time to live, or a hidden one, needs a topic", ErrBadPost)
	}
	return nil
}

func (p *Post) head() *wire.Head {
	return &wire.Head{Topic: p.Topic, Headers: p.Headers, TTL: p.TTL.Truncate(time.Millisecond), Hidden: p.Hidden}
}

// Send is Publish for a message with a topic and headers. A publisher's messages keep their order across topics. There is
// no order between its transient messages and its others.
//
// A value that is kept replaces the one that this node knows, whatever the clocks say. So a node that has just started first
// waits for the values of the mesh, for ten seconds at most.
func (n *Node) Send(ctx context.Context, p Post) (Receipt, error) {
	n.classify(&p)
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
		return n.enqueueIn(ctx, n.queueFor(p), nil, p.Text, p.Key)
	case p.Keep:
		return n.keep(ctx, p)
	}
	return n.enqueueIn(ctx, n.queueFor(p), p.head(), p.Text, p.Key)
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
	q := n.queueFor(p)
	if q.Taken.Len() > 0 && (p.Transient || !n.valueMayQueue()) {
		return Receipt{}, nil
	}
	head := p.head()
	var err error
	if head.Version, err = n.mesh.Log().NextVersion(now, head, len(p.Text)); err != nil {
		return Receipt{}, err
	}
	if p.Replaces != "" {
		if head.Version, err = n.followingVersion(p); head.Version == 0 {
			return Receipt{}, err
		}
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return Receipt{}, ErrClosed
	}
	return n.addSent(q, head, p.Text, parentOf(ctx), p.Key), nil
}
