package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"hearsay/internal/outbox"
	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

// ErrTooLong is returned for a message longer than wire.MaxBody bytes.
var ErrTooLong = plumtree.ErrTooLong

// Receipt says that a message was accepted: from here on it is kept and sent.
type Receipt struct {
	Origin wire.Origin
	Seq    uint64
	// Transient says that it was sent as a transient message, also if Config.TransientTopics has decided that.
	Transient bool

	parent wire.Context
}

// ID names the message: no other has the same.
func (r *Receipt) ID() string { return wire.MessageID(r.Origin, r.Seq) }

// TraceID is the message's trace in hex.
func (r *Receipt) TraceID() string {
	return wire.MessageContext(r.Origin, r.Seq, r.parent).Trace.String()
}

// publishRetry is how soon messages are tried again while other peers cannot take them: short beside the time that a full
// link takes to drain, long beside a turn.
const publishRetry = time.Millisecond

// outgoing is the outbox's queue, with what goroutines need to share it.
type outgoing struct {
	mu sync.Mutex
	outbox.Queue
	room   chan struct{} // closed when there is room again; nil while there is
	closed bool
	ready  chan struct{} // tells the loop

	transient bool // it is that of the second lane
}

// Publish sends text to every peer. It returns as soon as the message is numbered and kept, and waits only while
// more is on its way than other peers can take. An error means that the message was not accepted: ErrTooLong,
// ErrClosed, or the context's. The span in ctx, if there is one, becomes the parent of the message's. Publish
// copies text, so the caller may use it again at once.
func (n *Node) Publish(ctx context.Context, text []byte) (Receipt, error) {
	if len(text) > wire.MaxBody {
		return Receipt{}, fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLong, len(text), wire.MaxBody)
	}
	return n.enqueue(ctx, nil, text, "")
}

// enqueue numbers a message and hands it to the loop. A plain one has no head.
func (n *Node) enqueue(ctx context.Context, head *wire.Head, text []byte, key string) (Receipt, error) {
	return n.enqueueIn(ctx, &n.outgoing, head, text, key)
}

func (n *Node) enqueueIn(ctx context.Context, q *outgoing, head *wire.Head, text []byte, key string) (Receipt, error) {
	parent := parentOf(ctx)
	if err := q.lock(ctx); err != nil {
		return Receipt{}, err
	}
	defer q.mu.Unlock()
	if head == nil && q.LooksSealed(text) { // the caller has worked the seal out: an empty head keeps the text plain
		head = &wire.Head{}
		if room := wire.MaxBody - len(wire.AppendHead(nil, head)); len(text) > room {
			return Receipt{}, fmt.Errorf("%w: %d bytes, the limit is %d for one that begins with its own seal", ErrTooLong, len(text), room)
		}
	}
	return n.addSent(q, head, text, parent, key), nil
}

// parentOf is the span in ctx, if there is one.
func parentOf(ctx context.Context) wire.Context {
	c := trace.SpanContextFromContext(ctx)
	if !c.IsValid() {
		return wire.Context{}
	}
	return wire.Context{Trace: wire.TraceID(c.TraceID()), Span: wire.SpanID(c.SpanID()), Sampled: c.IsSampled()}
}

// lock locks the queue once there is room.
func (q *outgoing) lock(ctx context.Context) error {
	for {
		q.mu.Lock()
		if q.closed {
			q.mu.Unlock()
			return ErrClosed
		}
		if q.room == nil {
			return nil
		}
		room := q.room
		q.mu.Unlock()
		select {
		case <-room:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// add adds a message to a locked queue.
func (n *Node) add(q *outgoing, head *wire.Head, text []byte, parent wire.Context, key string) Receipt {
	id := q.Add(head, text, parent, n.keyToSave(key))
	if head != nil && head.TTL > 0 {
		q.Date(max(n.clock.now().Sub(n.clock.began), 1))
	}
	q.added()
	return Receipt{Origin: id.Origin, Seq: id.Seq, Transient: q.transient, parent: parent}
}

// addSent is add for a caller's message, for which Flush waits.
func (n *Node) addSent(q *outgoing, head *wire.Head, text []byte, parent wire.Context, key string) Receipt {
	receipt := n.add(q, head, text, parent, key)
	if q.transient {
		n.transient.sent.Store(q.Accepted())
	}
	return receipt
}

// acceptedAt is from when the age of a queued message counts. Only one with a time to live ages in the queue.
func (n *Node) acceptedAt(m *outbox.Message, now time.Time) time.Time {
	if m.Accepted == 0 {
		return now
	}
	return n.clock.began.Add(m.Accepted)
}

// addCopies adds as many copies of values as the queue takes.
func (q *outgoing) addCopies(appendCopy func([]byte) ([]byte, bool)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for !q.closed && q.AddCopy(appendCopy) {
		q.added()
	}
}

// added has publishers wait if the queue is full, and tells the loop of the first message.
func (q *outgoing) added() {
	if q.room == nil && q.Full() {
		q.room = make(chan struct{})
	}
	if q.Waiting() == 1 {
		q.signal()
	}
}

func (q *outgoing) signal() {
	select {
	case q.ready <- struct{}{}:
	default:
	}
}

// take moves what waits to the loop, if the loop is done with what it took before.
func (q *outgoing) take() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.Take() && q.room != nil {
		close(q.room)
		q.room = nil
	}
}

// left is how many messages the core has not accepted yet.
func (q *outgoing) left() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.Len()
}

func (q *outgoing) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = true
	if q.room != nil {
		close(q.room)
		q.room = nil
	}
}

// publishQueued publishes what waits, in order, until the core is busy. What is left is tried again after publishRetry, and
// then goes out together with what came meanwhile.
func (n *Node) publishQueued() {
	wasBusy := n.outgoing.Taken.Len() > 0
	if n.publishTaken() && wasBusy {
		n.publishTaken()
	}
	n.publishTransient()
}

// publishTaken publishes what take returns, and reports whether the core accepted all of it.
func (n *Node) publishTaken() bool {
	q := &n.outgoing
	if q.take(); q.Taken.Len() == 0 {
		return true
	}
	if n.waitsForDisk() {
		return false
	}
	// The clock is read after take, since the process may be frozen in between. With an earlier time, a peer that started
	// meanwhile would take the messages for history.
	now := n.clock.now()
	for i := range q.Taken.Len() {
		err := n.publishOne(now, i)
		if errors.Is(err, plumtree.ErrBusy) {
			q.Taken.Drop(i)
			return false
		}
		if err != nil {
			panic("node: the core refused a message that was checked: " + err.Error())
		}
	}
	q.Taken.Drop(q.Taken.Len())
	return true
}

func (n *Node) publishOne(now time.Time, i int) error {
	m, body := n.outgoing.Taken.At(i)
	switch m.Kind {
	case outbox.Headed:
		return n.mesh.PublishHeadedSince(now, n.acceptedAt(m, now), body, m.Parent)
	case outbox.Copy:
		err := n.mesh.PublishCopy(now, body)
		if err == nil && n.store != nil {
			n.store.feeder.Copied(n.mesh.Published())
		}
		return err
	}
	return n.mesh.Publish(now, body, m.Parent)
}

// renew begins a new epoch, since somebody speaks in this peer's name, as c has shown. What waits is published in it too,
// although its receipts name the former one, in which nobody would take it.
func (n *Node) renew(now time.Time, c *conn) {
	remedy := "a key keeps strangers out (`peer keygen`)"
	if n.cfg.Keys != nil {
		remedy = "it has a key of this mesh: give a new one to all others"
	}
	n.warn("a peer speaks in this one's name, and some of this one's messages may not get through; "+remedy, "heard_from", c.name, "addr", c.net.RemoteAddr().String())
	n.mesh.Renew(now, newEpoch())
	n.renumberTransient()
	q := &n.outgoing
	q.mu.Lock()
	defer q.mu.Unlock()
	q.Renumber(n.nextID())
}

// nextID is that of the next message that the core publishes.
func (n *Node) nextID() outbox.ID { return outbox.ID{Origin: n.mesh.Self(), Seq: n.mesh.Next()} }

// newEpoch returns one that nobody can guess: whoever could would speak in it first.
func newEpoch() uint64 { return rand.Uint64() }
