package mqtt

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/crossing"
	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// errKnown means that a retained message from a bridge is not stored, because this site already has the same or a newer one.
var errKnown = errors.New("the value is known")

// siteIngress publishes the messages that arrive over one bridge connection, and acknowledges them.
// Each end of a connection has one: the Bridge that dials, and the Server that accepts it.
type siteIngress struct {
	gate   *gate
	bridge string // identifies the bridge in the messages' idempotency keys
	client string // the client ID for the messages' spans
	out    *output
	counts *crossings

	postOf  func(*packet.Packet) node.Post
	refused func(topic string, r *refusal)
	missed  func(bridging.Loss)

	// A Bridge sets these two callbacks, and a Server leaves them nil.
	// The Bridge writes the dead letters for both directions, so a Server only has to refuse a message.
	setAside     func(context.Context, *packet.Packet, *arrival, *acknowledgement) error // if set, called instead of refused
	acknowledged func()

	unsynced   chan *acknowledgement // PUBACKs that wait until their messages are stored; while it is full, the connection is not read
	unreported bridging.Loss         // lost messages, whose number the next published message reports in a header
	cloned     atomic.Bool           // A copy of this site has received messages in our place. publish moves that loss to unreported.
	order      valueOrder
}

// arrival is the bridge metadata of an incoming PUBLISH.
type arrival struct {
	trail   *crossing.Trail // the message's origin and path; nil if it was first published at a third-party broker
	parent  wire.Context
	current bool
	loss    bridging.Loss
}

// unpack removes the bridge's own user properties from a PUBLISH, and returns their contents.
func unpack(p *packet.Packet) (a arrival) {
	rest := p.Properties[:0]
	for _, property := range p.Properties {
		switch property.Key {
		case fromProperty:
			if t, ok := crossing.Parse(property.Text); ok && a.trail == nil {
				a.trail = &t
				continue
			}
		case traceProperty:
			a.parent, _ = wire.ParseContext(property.Text) // An invalid context starts a new trace.
			continue
		case currentProperty:
			a.current = true
			continue
		case missedProperty:
			a.loss.Add(bridging.ParseLoss(property.Text))
			continue
		case escapedProperty:
			key, value, _ := strings.Cut(property.Text, "=")
			property.Key, _ = url.QueryUnescape(key) // An invalid escape gives an empty string.
			property.Text, _ = url.QueryUnescape(value)
		}
		rest = append(rest, property)
	}
	p.Properties = rest
	return a
}

// take publishes an incoming PUBLISH, and queues its PUBACK. The caller has already added any prefix to the topic.
// If denied is not nil, the message is refused instead.
// After an error, the caller must end the connection, or later messages would overtake this one.
func (in *siteIngress) take(ctx context.Context, p *packet.Packet, denied *refusal) error {
	if p.QoS == 2 {
		return refuse(causeUnsupported, packet.ProtocolError, "a bridge has no QoS 2")
	}
	a := unpack(p)
	if a.loss != (bridging.Loss{}) {
		in.unreported.Add(a.loss)
		in.missed(a.loss)
	}
	ack := &acknowledgement{id: p.ID}
	switch {
	case p.Topic == noticeTopic:
	case denied != nil:
		ack.refusal = denied
	case a.trail != nil && a.trail.HasLeft(in.gate.site.all()):
		in.counts.looped.Add(1)
	case a.trail != nil && len(a.trail.Sites) > crossing.MaxSites:
		ack.refusal = refuse(causeTopic, packet.Unacceptable, "the message has passed more than %d sites: look for a loop of bridges", crossing.MaxSites)
	default:
		var err error
		if ack.receipt, err = in.publish(ctx, p, &a); err != nil {
			if ack.refusal = lastingRefusal(err); ack.refusal == nil {
				return refusalOf(err)
			}
		}
	}
	switch {
	case ack.refusal == nil:
	case in.setAside == nil:
		in.refused(p.Topic, ack.refusal)
	default:
		if err := in.setAside(ctx, p, &a, ack); err != nil {
			return refusalOf(err)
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
func lastingRefusal(err error) *refusal {
	if errors.Is(err, node.ErrBadPost) || errors.Is(err, node.ErrTooLong) {
		return refuse(causeTooLarge, packet.Unacceptable, "%v", err)
	}
	if r := refusalOf(err); r.cause == causeTopic || r.cause == causeQuota || r.cause == causeUnretained {
		return r
	}
	return nil
}

func (in *siteIngress) publish(ctx context.Context, p *packet.Packet, a *arrival) (receipt sent, err error) {
	w := write{Post: in.postOf(p), client: in.client, parent: a.parent}
	w.Async = true // Do not wait for the disk or for replication here. The goroutine that sends PUBACK does that.
	if !w.parent.Valid() {
		w.parent = parentIn(w.Headers)
	}
	if a.trail != nil {
		w.Headers = append(w.Headers, node.Header{Key: crossing.Header, Value: a.trail.String()})
	}
	if a.trail != nil && !w.Keep && !w.Transient {
		w.Key = outbox.BridgeKey(in.bridge, a.trail.ID, w.Topic, w.Text)
		w.Bulk = true
	}
	if in.cloned.Swap(false) {
		in.unreported.Gap = true
	}
	// Attach the count of lost messages only to an ordinary logged message.
	// On a retained message, every future subscriber would see the count again.
	tells := in.unreported != (bridging.Loss{}) && !w.Keep && !w.Transient
	if tells {
		addHeader(&w.Post, missedProperty, in.unreported.String())
	}
	var known node.Receipt
	r := retention{admits: func(old *values.Value) error {
		switch {
		case old == nil && a.current && len(w.Text) == 0:
			return errKnown
		case old == nil || a.trail == nil || a.trail.Replaces(old.Headers):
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
		// A resent retained message must not fall back to an ordinary message if the table is full, as it would in publish.
		// Subscribers would get it again on each connection.
		receipt, err = in.gate.retain(ctx, w, r)
	} else {
		receipt, err = in.gate.publish(ctx, w, r)
	}
	if errors.Is(err, errKnown) {
		if !a.current {
			in.counts.duplicates.Add(1)
		}
		return sent{head: known}, nil
	}
	switch {
	case receipt.head.Repeated:
		in.counts.duplicates.Add(1)
	case receipt.head.Seq > 0:
		in.counts.received.Add(1)
		if tells {
			in.unreported = bridging.Loss{}
		}
	}
	return receipt, err
}

// start starts the goroutine that sends each PUBACK once its message is on disk or replicated.
// If that fails, the goroutine calls end to close the connection, so that the other side retransmits the messages.
func (in *siteIngress) start(ctx context.Context, wg *sync.WaitGroup, end func(error)) {
	in.unsynced = make(chan *acknowledgement, bridging.MaxWindow)
	wg.Go(func() {
		for ctx.Err() == nil {
			select {
			case first := <-in.unsynced:
				if err := in.acknowledge(ctx, first); err != nil {
					end(refusalOf(err))
				}
			case <-ctx.Done():
			}
		}
	})
}

// acknowledge sends the PUBACKs for first and for all messages queued behind it.
// It first waits until all of them are on disk or replicated, with a single call of Await.
func (in *siteIngress) acknowledge(ctx context.Context, first *acknowledgement) error {
	batch := []*acknowledgement{first}
	for range len(in.unsynced) {
		batch = append(batch, <-in.unsynced)
	}
	var all, fresh []node.Receipt
	for _, a := range batch {
		all = a.receipt.appendTo(all)
		if !a.receipt.head.Repeated {
			fresh = a.receipt.appendTo(fresh)
		}
	}
	err := in.gate.node.Await(ctx, all...)
	// The original of a duplicate may be so old that the log has dropped it, and Await would then fail forever.
	// A retained message is still stored in the table's own files, so wait only for the new messages.
	if errors.Is(err, outbox.ErrEvicted) {
		err = in.gate.node.Await(ctx, fresh...)
	}
	if err != nil {
		return err
	}
	for _, a := range batch {
		puback := packet.Packet{Type: packet.Puback, ID: a.id}
		if a.refusal != nil {
			puback.Reason = a.refusal.reason
			puback.Properties = a.refusal.properties()
		}
		in.out.add(&puback, packet.V5, maxConnect)
	}
	in.out.flush(writeSize)
	if in.acknowledged != nil {
		in.acknowledged()
	}
	return nil
}

// recentWarning is a problem that the status reports for shownFor after it last occurred.
type recentWarning struct {
	mu     sync.Mutex
	text   string
	remedy string
	at     time.Time
}

// shownFor is how long the status shows a recentWarning. It matches the duration of the monitoring alerts.
const shownFor = 10 * time.Minute

func (r *recentWarning) set(text, remedy string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.text = text
	r.remedy = remedy
	r.at = time.Now()
}

func (r *recentWarning) addTo(status *node.Status, cause doctor.Cause) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.text != "" && time.Since(r.at) < shownFor {
		status.Warnings = append(status.Warnings, node.Warning{Cause: string(cause), Text: r.text, Remedy: r.remedy})
	}
}
