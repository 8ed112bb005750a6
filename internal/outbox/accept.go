package outbox

import (
	"errors"
	"fmt"
	"time"

	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

// Why a message is not accepted.
var (
	ErrClosed   = errors.New("the node is closed")
	ErrKeyUsed  = errors.New("the same id was given to another text, topic or header before, and that one stands: take a new id")
	ErrReplaced = errors.New("the value has changed")

	// ErrBusy has the caller try again once the loop has taken the lane's messages.
	ErrBusy = plumtree.ErrBusy
	// ErrValue has the caller pass the post to the loop, for [Outbox.AcceptValue].
	ErrValue = errors.New("a value needs the event loop")
)

// DiskError is a failure of the peer's own disk.
type DiskError struct{ Err error }

func (e *DiskError) Error() string { return e.Err.Error() }
func (e *DiskError) Unwrap() error { return e.Err }

// Receipt says that a message was accepted.
type Receipt struct {
	ID
	Lane     Lane
	Parent   wire.Context // the publisher's span, if it has one
	Copies   int          // as the sender chose
	Keyed    bool
	Repeated bool // it answers the retry of a bulk post

	NotSampled string // why a single send is not traced; empty for any other message, and for a retry
}

// AcceptText is Accept for a plain event of at most wire.MaxBody bytes. It is shared.
func (o *Outbox) AcceptText(text []byte, parent wire.Context) (ID, error) {
	return o.addPlain(Events, text, parent, "")
}

// Accept numbers a copy of a prepared post. The time matters only if that has a time to live or a key, or is a single send. It is shared.
func (o *Outbox) Accept(now time.Time, p *Post, parent wire.Context) (Receipt, error) {
	if p.Key != "" {
		return o.AcceptOnce(now, p, parent)
	}
	return o.accept(now, p, parent)
}

// AcceptOnce is Accept for a post whose key counts even if it is empty. It is shared.
func (o *Outbox) AcceptOnce(now time.Time, p *Post, parent wire.Context) (Receipt, error) {
	return o.once(now, p, func() (Receipt, error) { return o.accept(now, p, parent) })
}

// AcceptOwn accepts a transient message of the peer itself, which has a topic. No flush waits for it. It is shared.
func (o *Outbox) AcceptOwn(now time.Time, p Post, parent wire.Context, mayTrace bool) (Receipt, error) {
	p.Transient = true
	if err := o.Prepare(&p); err != nil {
		return Receipt{}, fmt.Errorf("a message of the peer itself: %w", err)
	}
	if err := o.admit(Transient); err != nil {
		return Receipt{}, err
	}
	id := o.addHeaded(now, &p, p.head(), parent)
	if !mayTrace {
		o.lanes[Transient].Untrace()
	}
	return Receipt{ID: id, Lane: Transient, Parent: parent, NotSampled: o.noteTracing(now, &p, id, parent)}, nil
}

// UntraceOwn keeps the transient message that was just accepted out of the traces. It is shared.
func (o *Outbox) UntraceOwn() { o.lanes[Transient].Untrace() }

func (o *Outbox) accept(now time.Time, p *Post, parent wire.Context) (Receipt, error) {
	if p.Keep {
		return Receipt{}, ErrValue
	}
	if p.Topic == "" {
		id, err := o.addPlain(p.Lane(), p.Text, parent, o.keyToSave(p))
		if err != nil {
			return Receipt{}, err
		}
		return o.added(now, p, id, parent), nil
	}
	if err := o.admit(p.Lane()); err != nil {
		return Receipt{}, err
	}
	return o.added(now, p, o.addHeaded(now, p, p.head(), parent), parent), nil
}

// admit says why a lane takes no message now.
func (o *Outbox) admit(lane Lane) error {
	switch {
	case o.closed:
		return ErrClosed
	case o.lanes[lane].Full():
		return ErrBusy
	}
	return nil
}

func (o *Outbox) addPlain(lane Lane, text []byte, parent wire.Context, key string) (ID, error) {
	if err := o.admit(lane); err != nil {
		return ID{}, err
	}
	q := &o.lanes[lane]
	if !q.LooksSealed(text) {
		return q.Add(nil, text, parent, key), nil
	}
	// The caller has worked the seal out. An empty head keeps the text plain.
	head := &wire.Head{}
	if room := wire.MaxBody - len(wire.AppendHead(nil, head)); len(text) > room {
		return ID{}, fmt.Errorf("%w: %d bytes, the limit is %d for one that begins with its own seal", plumtree.ErrTooLong, len(text), room)
	}
	return q.Add(head, text, parent, key), nil
}

func (o *Outbox) addHeaded(now time.Time, p *Post, head *wire.Head, parent wire.Context) ID {
	q := &o.lanes[p.Lane()]
	id := q.Add(head, p.Text, parent, o.keyToSave(p))
	if head.TTL > 0 {
		q.Date(max(now.Sub(o.started), 1))
	}
	return id
}

// added is sent for a post that is no retry.
func (o *Outbox) added(now time.Time, p *Post, id ID, parent wire.Context) Receipt {
	r := o.sent(p, id, parent)
	r.NotSampled = o.noteTracing(now, p, id, parent)
	return r
}

// sent notes that the message which was added last is a caller's, and returns its receipt.
func (o *Outbox) sent(p *Post, id ID, parent wire.Context) Receipt {
	if p.Transient {
		o.sentTransient = o.lanes[Transient].Accepted()
	}
	return Receipt{ID: id, Lane: p.Lane(), Parent: parent, Copies: p.Copies, Keyed: p.Key != ""}
}
