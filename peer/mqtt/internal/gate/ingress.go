package gate

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/crossing"
	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

// errKnown means that a retained message from a bridge is not stored, because this site already has the same or a newer one.
var errKnown = errors.New("the value is known")

// Ingress publishes the messages that arrive over one bridge connection, and acknowledges them.
// Each end of a connection has one: the Bridge that dials, and the Server that accepts it.
type Ingress struct {
	Gate   *Gate
	Bridge string // identifies the bridge in the messages' idempotency keys
	Client string // the client ID for the messages' spans
	Out    *transport.Output
	Counts *Crossings

	Replies *Replies
	Clock   *Clock

	PostOf  func(*packet.Packet) node.Post
	Refused func(topic string, r *refusal.Error)
	Missed  func(bridging.Loss)

	// A Bridge sets these two callbacks, and a Server leaves them nil.
	// The Bridge writes the dead letters for both directions, so a Server only has to refuse a message.
	SetAside     func(context.Context, *packet.Packet, *Arrival, *Acknowledgement) error // if set, called instead of refused
	Acknowledged func()

	unsynced   chan *Acknowledgement // PUBACKs that wait until their messages are stored; while it is full, the connection is not read
	Unreported bridging.Loss         // lost messages, whose number the next published message reports in a header
	Cloned     atomic.Bool           // A copy of this site has received messages in our place. publish moves that loss to Unreported.
	Order      valueOrder
}

// Arrival is the bridge metadata of an incoming PUBLISH.
type Arrival struct {
	Trail   *crossing.Trail // the message's origin and path; nil if it was first published at a third-party broker
	parent  wire.Context
	current bool
	expiry  string // the value of convert.ExpiresProperty
	loss    bridging.Loss
}

// unpack removes the bridge's own user properties from a PUBLISH, and returns their contents.
func unpack(p *packet.Packet) (a Arrival) {
	rest := p.Properties[:0]
	for _, property := range p.Properties {
		switch property.Key {
		case convert.FromProperty:
			if t, ok := crossing.Parse(property.Text); ok && a.Trail == nil {
				a.Trail = &t
				continue
			}
		case convert.TraceProperty:
			a.parent, _ = wire.ParseContext(property.Text) // An invalid context starts a new trace.
			continue
		case convert.CurrentProperty:
			a.current = true
			continue
		case convert.ExpiresProperty:
			a.expiry = property.Text
			continue
		case convert.MissedProperty:
			a.loss.Add(bridging.ParseLoss(property.Text))
			continue
		case convert.EscapedProperty:
			key, value, _ := strings.Cut(property.Text, "=")
			property.Key, _ = url.QueryUnescape(key) // An invalid escape gives an empty string.
			property.Text, _ = url.QueryUnescape(value)
		}
		rest = append(rest, property)
	}
	p.Properties = rest
	return a
}

// Take publishes an incoming PUBLISH, and queues its PUBACK. The caller has already added any prefix to the topic.
// If denied is not nil, the message is refused instead.
// After an error, the caller must end the connection, or later messages would overtake this one.
func (in *Ingress) Take(ctx context.Context, p *packet.Packet, denied *refusal.Error) error {
	if p.QoS == 2 {
		return refusal.New(refusal.CauseUnsupported, packet.ProtocolError, "a bridge has no QoS 2")
	}
	a := unpack(p)
	if a.loss != (bridging.Loss{}) {
		in.Unreported.Add(a.loss)
		in.Missed(a.loss)
	}
	ack := &Acknowledgement{Id: p.ID}
	switch {
	case p.Topic == convert.NoticeTopic:
		in.Clock.onNotice(p, in.Out)
	case denied != nil:
		ack.Refusal = denied
	case a.Trail != nil && a.Trail.HasLeft(in.Gate.Site.All()):
		in.Counts.Looped.Add(1)
	case a.Trail != nil && len(a.Trail.Sites) > crossing.MaxSites:
		ack.Refusal = refusal.New(refusal.CauseTopic, packet.Unacceptable, "the message has passed more than %d sites: look for a loop of bridges", crossing.MaxSites)
	default:
		var err error
		if ack.Receipt, err = in.publish(ctx, p, &a); err != nil {
			if ack.Refusal = lastingRefusal(err); ack.Refusal == nil {
				return refusal.Of(err)
			}
		}
	}
	switch {
	case ack.Refusal == nil:
	case in.SetAside == nil:
		in.Refused(p.Topic, ack.Refusal)
	default:
		if err := in.SetAside(ctx, p, &a, ack); err != nil {
			return refusal.Of(err)
		}
	}
	if p.QoS == 0 {
		return nil
	}
	select {
	case in.unsynced <- ack:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// lastingRefusal returns a refusal if retrying the message would cause the same error. Otherwise it returns nil.
func lastingRefusal(err error) *refusal.Error {
	if errors.Is(err, node.ErrBadPost) || errors.Is(err, node.ErrTooLong) {
		return refusal.New(refusal.CauseTooLarge, packet.Unacceptable, "%v", err)
	}
	if r := refusal.Of(err); r.Cause == refusal.CauseTopic || r.Cause == refusal.CauseQuota || r.Cause == refusal.CauseUnretained {
		return r
	}
	return nil
}

func (in *Ingress) publish(ctx context.Context, p *packet.Packet, a *Arrival) (receipt Sent, err error) {
	in.Replies.adopt(p)
	w := Write{Post: in.PostOf(p), Client: in.Client, Parent: a.parent}
	if !in.deductTransit(&w.Post, a) {
		in.Gate.Core.CountExpired()
		return Sent{}, nil
	}
	w.Async = true // Do not wait for the disk or for replication here. The goroutine that sends PUBACK does that.
	if !w.Parent.Valid() {
		w.Parent = convert.ParentIn(w.Headers)
	}
	if a.Trail != nil {
		w.Headers = append(w.Headers, node.Header{Key: crossing.Header, Value: a.Trail.String()})
	}
	if a.Trail != nil && !w.Keep && !w.Transient {
		w.Key = outbox.BridgeKey(in.Bridge, a.Trail.ID, w.Topic, w.Text)
		w.Bulk = true
	}
	if in.Cloned.Swap(false) {
		in.Unreported.Gap = true
	}
	// Attach the count of lost messages only to an ordinary logged message.
	// On a retained message, every future subscriber would see the count again.
	tells := in.Unreported != (bridging.Loss{}) && !w.Keep && !w.Transient
	if tells {
		AddHeader(&w.Post, convert.MissedProperty, in.Unreported.String())
	}
	var known node.Receipt
	r := Retention{admits: func(old *values.Value) error {
		switch {
		case old == nil && a.current && len(w.Text) == 0:
			return errKnown
		case old == nil || a.Trail == nil || a.Trail.Replaces(old.Headers):
			return nil
		case old.Own && !a.current: // This is a retransmission. The original may not be replicated yet, so let the PUBACK wait for it.
			known = node.Receipt{Origin: old.Origin, Seq: old.Seq, Transient: old.Transient, Repeated: true}
		}
		return errKnown
	}}
	if w.Keep {
		r = in.inOrder(r, w.Topic, a)
	}
	if a.current && w.Keep {
		// A resent retained message must not fall back to an ordinary message if the table is full, as it would in Publish.
		// Subscribers would get it again on each connection.
		receipt, err = in.Gate.retain(ctx, w, r)
	} else {
		receipt, err = in.Gate.Publish(ctx, w, r)
	}
	if errors.Is(err, errKnown) {
		if !a.current {
			in.Counts.Duplicates.Add(1)
		}
		return Sent{Head: known}, nil
	}
	switch {
	case receipt.Head.Repeated:
		in.Counts.Duplicates.Add(1)
	case receipt.Head.Seq > 0:
		in.Counts.Received.Add(1)
		if tells {
			in.Unreported = bridging.Loss{}
		}
	}
	return receipt, err
}

// deductTransit shortens the TTL of a post by its time in transit, and reports whether to publish it.
// It treats an expired message as the sending end does: a retained one deletes the older value, and
// any other is skipped.
func (in *Ingress) deductTransit(post *node.Post, a *Arrival) bool {
	left, known := in.Clock.timeLeft(a.expiry)
	switch {
	case !known || post.TTL == 0:
	case left >= time.Millisecond:
		post.TTL = min(post.TTL, left)
	case post.Keep:
		post.Text = nil
		post.TTL = 0
	default:
		return false
	}
	return true
}

// Start starts the goroutine that sends each PUBACK once its message is on disk or replicated.
// If that fails, the goroutine calls end to close the connection, so that the other side retransmits the messages.
func (in *Ingress) Start(ctx context.Context, wg *sync.WaitGroup, end func(error)) {
	in.unsynced = make(chan *Acknowledgement, bridging.MaxWindow)
	wg.Go(func() {
		for ctx.Err() == nil {
			select {
			case first := <-in.unsynced:
				if err := in.acknowledge(ctx, first); err != nil {
					end(refusal.Of(err))
				}
			case <-ctx.Done():
			}
		}
	})
}

// acknowledge sends the PUBACKs for first and for all messages queued behind it.
// It first waits until all of them are on disk or replicated, with a single call of Await.
func (in *Ingress) acknowledge(ctx context.Context, first *Acknowledgement) error {
	batch := []*Acknowledgement{first}
	for range len(in.unsynced) {
		batch = append(batch, <-in.unsynced)
	}
	var all, fresh []node.Receipt
	for _, a := range batch {
		all = a.Receipt.AppendTo(all)
		if !a.Receipt.Head.Repeated {
			fresh = a.Receipt.AppendTo(fresh)
		}
	}
	err := in.Gate.Node.Await(ctx, all...)
	// The original of a duplicate may be so old that the log has dropped it, and Await would then fail forever.
	// A retained message is still stored in the table's own files, so wait only for the new messages.
	if errors.Is(err, outbox.ErrEvicted) {
		err = in.Gate.Node.Await(ctx, fresh...)
	}
	if err != nil {
		return err
	}
	for _, a := range batch {
		puback := packet.Packet{Type: packet.Puback, ID: a.Id}
		if a.Refusal != nil {
			puback.Reason = a.Refusal.Reason
			puback.Properties = a.Refusal.Properties()
		}
		in.Out.Add(&puback, packet.V5, transport.MaxConnect)
	}
	in.Out.Flush(transport.WriteSize)
	if in.Acknowledged != nil {
		in.Acknowledged()
	}
	return nil
}

// Crossings counts the messages that a site has received over bridges, and those that it dropped as duplicates or to prevent a loop.
type Crossings struct{ Received, Duplicates, Looped atomic.Uint64 }

// Acknowledgement is a PUBACK or PUBREC.
type Acknowledgement struct {
	Kind    packet.Type
	Id      uint16
	Refusal *refusal.Error
	Receipt Sent // zero if nothing was published
}
