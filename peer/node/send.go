package node

import (
	"context"
	"math/bits"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/sending"
	"hearsay/peer/internal/tracing"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// Header is one header of a message. Headers keep their order, and a key may repeat. Its fields:
//
//	Key   string
//	Value string
type Header = wire.Header

// The errors of Send, besides those of Publish and PublishOnce. Use errors.Is: each comes with the cause and the limit.
var (
	// ErrBadTopic is for a topic, a filter or a header that cannot be used.
	ErrBadTopic = wire.ErrBadTopic
	// ErrTooManyValues is for a value for which the table of kept values has no room.
	ErrTooManyValues = journal.ErrTooManyValues
	// ErrBadPost is for a time to live that cannot be, and for options that contradict each other.
	ErrBadPost = outbox.ErrBadPost
	// ErrReplaced is for a Post with Replaces whose topic has another value by now, or none.
	ErrReplaced = outbox.ErrReplaced
)

// Post is a message to be sent.
type Post struct {
	// Topic is what readers filter by, such as prices/eu: see wire.CheckTopic. Without one the message is a plain one.
	Topic string
	// Headers need a Topic.
	Headers []Header
	// Keep makes Text the topic's current value, on all peers. An empty Text deletes that.
	Keep bool
	// Key, if it is not empty, makes a repetition harmless, as that of PublishOnce does. With a Topic readers get it as
	// Message.Key, so they can tell a repetition at another node too.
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

	// Copies says when the message is acknowledged: with [Unsynced] at once, with 1 when this node's disk has it, and with 2 or 3
	// when so many peers have it. See [Node.Await], which Send then calls. Zero is Config.Copies. If that is zero too, Send does
	// not wait, and Await waits for one copy.
	Copies int
	// Async has Send return without waiting for copies. The caller passes the receipt to Await, perhaps with many others.
	Async bool
	// Bulk is for the lines of an import. Their keys are remembered apart from the last 4096 others, up to 131,072 of them.
	Bulk bool
	// Single is for a message that a person sends by hand. When the trace limit is met, it is traced from a small reserve that other
	// messages do not use. Receipt.NotSampled says if it is not traced. It needs the Telemetry of package telemetry.
	Single bool
}

// Check says why Send would refuse p, whatever the state of the node.
func (p *Post) Check() error { return (*outbox.Post)(p).Check() }

// CheckKey says why readers would not see the Key of a post with a Topic: its payload or its headers leave no room for that. Send
// publishes it all the same, and logs a warning.
func (p *Post) CheckKey() error { return (*outbox.Post)(p).CheckKey() }

// Send is Publish for a message with a topic and headers. A publisher's messages keep their order across topics. There is
// no order between its transient messages and its others. A message with a topic gets the tracestate and the baggage of ctx as headers.
//
// A value that is kept replaces the one that this node knows, whatever the clocks say. So a node that has just started first
// waits for the values of the mesh, for ten seconds at most.
//
// An error that comes with a receipt is that of [Node.Await]: the message is published, and lacks copies.
func (n *Node) Send(ctx context.Context, p Post) (Receipt, error) {
	receipt, err := n.post(ctx, &p)
	if err == nil && n.sendWaits(&p) {
		err = n.Await(ctx, receipt)
	}
	return receipt, err
}

// post is Send without the wait for copies.
func (n *Node) post(ctx context.Context, p *Post) (Receipt, error) {
	if p.Copies > 1 && n.cfg.SendOnly {
		return Receipt{}, errOneLink
	}
	n.traceState.add(p, tracing.StateOf(ctx))
	accepted, err := n.sender.Post(ctx, (*outbox.Post)(p), sending.Options{Parent: parentOf(ctx)})
	if err == nil && p.Key != "" {
		n.warnOfUnseenKey(p)
	}
	return receiptOf(accepted), err
}

// warnOfUnseenKey logs the first such message, the second, the fourth and so on, so that a sender cannot fill the log.
func (n *Node) warnOfUnseenKey(p *Post) {
	why := p.CheckKey()
	if why == nil {
		return
	}
	if count := n.unseenKeys.Add(1); bits.OnesCount64(count) == 1 {
		n.cfg.Log.Warn(why.Error(), "topic", p.Topic, "such_messages", count)
	}
}
