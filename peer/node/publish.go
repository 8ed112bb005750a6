package node

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"

	"hearsay/peer/journal"
	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

// ErrTooLong is returned for a message longer than wire.MaxBody bytes.
var ErrTooLong = plumtree.ErrTooLong

// Receipt says that a message was accepted: from here on it is kept and sent.
type Receipt struct {
	Origin wire.Origin
	Seq    uint64

	parent wire.Context
}

// ID names the message: no other has the same.
func (r *Receipt) ID() string { return wire.MessageID(r.Origin, r.Seq) }

// TraceID is the message's trace in hex.
func (r *Receipt) TraceID() string {
	return wire.MessageContext(r.Origin, r.Seq, r.parent).Trace.String()
}

const (
	// outgoingMost and outgoingBytes bound what waits for the loop. Beyond them Publish waits, so that a program
	// that publishes faster than other peers can take is held back.
	outgoingMost  = 4096
	outgoingBytes = 1 << 20
	// outgoingShare of the log is the most that waits, too. It is published in one turn, and no link gets any of it before.
	outgoingShare = 16
	// publishRetry is how soon messages are tried again while other peers cannot take them: short beside the time that a full
	// link takes to drain, long beside a turn.
	publishRetry = time.Millisecond
)

// publication is a message on its way to the loop.
type publication struct {
	from, to int // its text, in the texts of its batch
	parent   wire.Context
	kind     publicationKind
}

type publicationKind uint8

const (
	plainMessage  publicationKind = iota
	headedMessage                 // its head is sealed on the loop, where its ID is final
	copyOfValue                   // likewise
)

// outgoing is where messages wait for the loop, which takes all at once. They are numbered as they come, so that
// nobody waits for the loop to learn a number.
type outgoing struct {
	mu      sync.Mutex
	waiting []publication
	texts   []byte // of waiting, side by side
	bytes   int    // in the log
	most    int    // of them
	origin  wire.Origin
	sealer  wire.Sealer   // of origin
	next    uint64        // the number of the next message
	room    chan struct{} // closed when there is room again; nil while there is
	count   uint64        // of all messages since the start
	closed  bool
	ready   chan struct{} // tells the loop

	taken      []publication // of the loop alone: not yet accepted by the core
	takenTexts []byte        // of taken

	waitingKeys []queuedKey // only with a data folder
	takenKeys   []queuedKey // until they are written
	lastValue   uint64      // count, when a value was last queued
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
	parent := parentOf(ctx)
	q := &n.outgoing
	if err := q.lock(ctx); err != nil {
		return Receipt{}, err
	}
	defer q.mu.Unlock()
	if head == nil && q.sealer.HeadLen(text, q.next) > 0 { // the caller has worked the seal out: an empty head keeps the text plain
		head = &wire.Head{}
		if room := wire.MaxBody - len(wire.AppendHead(nil, head)); len(text) > room {
			return Receipt{}, fmt.Errorf("%w: %d bytes, the limit is %d for one that begins with its own seal", ErrTooLong, len(text), room)
		}
	}
	receipt := q.add(head, text, parent)
	n.noteKey(key)
	return receipt, nil
}

// parentOf is the span in ctx, if there is one.
func parentOf(ctx context.Context) wire.Context {
	c := trace.SpanContextFromContext(ctx)
	if !c.IsValid() {
		return wire.Context{}
	}
	return wire.Context{Trace: wire.TraceID(c.TraceID()), Span: wire.SpanID(c.SpanID()), Sampled: c.IsSampled()}
}

// number sets the ID of the next message.
func (q *outgoing) number(origin wire.Origin, next uint64) {
	q.origin = origin
	q.sealer = wire.NewSealer(origin)
	q.next = next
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

// add adds a message to the locked queue.
func (q *outgoing) add(head *wire.Head, text []byte, parent wire.Context) Receipt {
	r := Receipt{q.origin, q.next, parent}
	p := publication{from: len(q.texts), parent: parent}
	if head != nil {
		p.kind = headedMessage
		q.texts = wire.AppendHead(q.texts, head)
	}
	q.texts = append(q.texts, text...)
	q.push(p)
	return r
}

// addCopies adds copies of values. They may overfill the queue by half: a program that keeps it full must not starve them.
func (q *outgoing) addCopies(appendCopy func([]byte) ([]byte, bool)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for more := !q.closed; more && q.bytes < q.most+q.most/2; {
		p := publication{from: len(q.texts), kind: copyOfValue}
		if q.texts, more = appendCopy(q.texts); more {
			q.push(p)
		}
	}
}

// push numbers the message at the end of texts, and tells the loop of the first.
func (q *outgoing) push(p publication) {
	q.next++
	q.count++
	p.to = len(q.texts)
	q.waiting = append(q.waiting, p)
	q.bytes += p.to - p.from + journal.EntryBytes
	if q.room == nil && (len(q.waiting) >= outgoingMost || q.bytes >= q.most) {
		q.room = make(chan struct{})
	}
	if len(q.waiting) == 1 {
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
	if len(q.taken) > 0 || len(q.waiting) == 0 {
		return
	}
	q.taken, q.waiting = q.waiting, q.taken[:0]
	q.takenTexts, q.texts = q.texts, q.takenTexts[:0]
	q.takenKeys, q.waitingKeys = q.waitingKeys, nil
	q.bytes = 0
	if q.room != nil {
		close(q.room)
		q.room = nil
	}
}

// left is how many messages the core has not accepted yet.
func (q *outgoing) left() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting) + len(q.taken)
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
	wasBusy := len(n.outgoing.taken) > 0
	if n.publishTaken() && wasBusy {
		n.publishTaken()
	}
}

// publishTaken publishes what take returns, and reports whether the core accepted all of it.
func (n *Node) publishTaken() bool {
	q := &n.outgoing
	if q.take(); len(q.taken) == 0 {
		return true
	}
	if n.waitsForDisk() {
		return false
	}
	// The clock is read after take, since the process may be frozen in between. With an earlier time, a peer that started
	// meanwhile would take the messages for history.
	now := n.clock.now()
	for i := range q.taken {
		err := n.publishOne(now, &q.taken[i])
		if errors.Is(err, plumtree.ErrBusy) {
			rest := copy(q.taken, q.taken[i:])
			q.taken = q.taken[:rest]
			return false
		}
		if err != nil {
			panic("node: the core refused a message that was checked: " + err.Error())
		}
	}
	q.taken = q.taken[:0]
	return true
}

func (n *Node) publishOne(now time.Time, p *publication) error {
	body := n.outgoing.takenTexts[p.from:p.to]
	switch p.kind {
	case headedMessage:
		return n.mesh.PublishHeaded(now, body, p.parent)
	case copyOfValue:
		return n.mesh.PublishCopy(now, body)
	}
	return n.mesh.Publish(now, body, p.parent)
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
	q := &n.outgoing
	q.mu.Lock()
	defer q.mu.Unlock()
	q.number(n.mesh.Self(), n.mesh.Next()+uint64(len(q.taken)+len(q.waiting)))
}

// newEpoch returns one that nobody can guess: whoever could would speak in it first.
func newEpoch() uint64 { return rand.Uint64() }
