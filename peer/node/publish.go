package node

import (
	"context"
	"fmt"
	"iter"

	"go.opentelemetry.io/otel/trace"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/shell/sending"
)

// ErrTooLong is returned for a message longer than wire.MaxBody bytes.
var ErrTooLong = plumtree.ErrTooLong

// Receipt says that a message was accepted: from here on it is kept and sent.
type Receipt struct {
	Origin wire.Origin
	Seq    uint64
	// Transient says that it was sent as a transient message, also if Config.TransientTopics has decided that.
	Transient bool
	// Repeated says that the key of a Bulk post was known, so that nothing was published.
	Repeated bool
	// NotSampled says why a post with Single is not traced: "off" without a collector, "sampler" or "limit". It is empty if the message is
	// traced, for a retry, and for any other post.
	NotSampled string

	parent wire.Context
	copies int8 // Post.Copies
	keyed  bool
}

func receiptOf(r outbox.Receipt) Receipt {
	return Receipt{
		Origin: r.Origin, Seq: r.Seq, Transient: r.Lane == outbox.Transient, Repeated: r.Repeated, NotSampled: r.NotSampled,
		parent: r.Parent, copies: int8(r.Copies), keyed: r.Keyed,
	}
}

// inOutbox yields receipts as the outbox knows them.
func inOutbox(receipts []Receipt) iter.Seq[outbox.Receipt] {
	return func(yield func(outbox.Receipt) bool) {
		for i := range receipts {
			r := &receipts[i]
			known := outbox.Receipt{ID: outbox.ID{Origin: r.Origin, Seq: r.Seq}, Copies: int(r.copies), Keyed: r.keyed, Repeated: r.Repeated}
			if r.Transient {
				known.Lane = outbox.Transient
			}
			if !yield(known) {
				return
			}
		}
	}
}

// ID names the message: no other has the same.
func (r *Receipt) ID() string { return wire.MessageID(r.Origin, r.Seq) }

// TraceID is the message's trace in hex.
func (r *Receipt) TraceID() string {
	return wire.MessageContext(r.Origin, r.Seq, r.parent).Trace.String()
}

// Publish sends text to every peer. It returns as soon as the message is numbered and kept, and waits only while
// more is on its way than other peers can take. An error means that the message was not accepted: ErrTooLong,
// ErrClosed, or the context's. The span in ctx, if there is one, becomes the parent of the message's. Publish
// copies text, so the caller may use it again at once. With Config.Copies it then waits as [Node.Send] does.
func (n *Node) Publish(ctx context.Context, text []byte) (Receipt, error) {
	if len(text) > wire.MaxBody {
		return Receipt{}, fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLong, len(text), wire.MaxBody)
	}
	if n.cfg.Copies > 0 {
		return n.Send(ctx, Post{Text: text})
	}
	return postText(ctx, n.sender, text)
}

// postText is Publish without its checks, and without the wait for copies.
func postText(ctx context.Context, sender *sending.Sender, text []byte) (Receipt, error) {
	parent := parentOf(ctx)
	id, err := sender.PostText(ctx, text, parent)
	if err != nil {
		return Receipt{}, err
	}
	return Receipt{Origin: id.Origin, Seq: id.Seq, parent: parent}, nil
}

// parentOf is the span in ctx, if there is one.
func parentOf(ctx context.Context) wire.Context {
	c := trace.SpanContextFromContext(ctx)
	if !c.IsValid() {
		return wire.Context{}
	}
	return wire.Context{Trace: wire.TraceID(c.TraceID()), Span: wire.SpanID(c.SpanID()), Sampled: c.IsSampled()}
}
