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

// errKnown means that a bridged value is not newer than the value that this site already has.
var errKnown = errors.New("the value is known")

// siteIngress publishes at this site the messages that arrive over one bridge connection, and acknowledges them. Both a Bridge and the
// server at its far end have one.
type siteIngress struct {
	gate   *gate
	bridge string // identifies the bridge in the messages' idempotency keys
	client string // the client ID for the messages' spans
	out    *output
	counts *crossings

	postOf  func(*packet.Packet) node.Post
	refused func(topic string, r *refusal)
	missed  func(bridging.Loss)

	// Only a Bridge sets these fields. A server needs neither, because the bridge whose message it refuses writes the dead letter.
	setAside     func(context.Context, *packet.Packet, *arrival, *acknowledgement) error // if set, called instead of refused
	acknowledged func()

	unsynced   chan *acknowledgement // PUBACKs that wait for copies; while it is full, the connection is not read
	unreported bridging.Loss         // the loss that the next event will report in a header
	cloned     atomic.Bool           // A clone of this site has received events, and unreported does not include that loss yet.
	order      valueOrder
}

// arrival is the bridge metadata of an incoming PUBLISH.
type arrival struct {
	trail   *crossing.Trail // nil if the message originates at a foreign broker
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

// take publishes an incoming PUBLISH, whose topic is already mapped to this site, and queues its PUBACK. If denied is not nil, the
// message is refused instead. After an error, the caller must not pass any later message.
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
	w.Async = true // The goroutine that sends PUBACK waits for the copies.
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
	// Only an event reports a loss. A retained message would repeat the report forever.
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
		case old.Own && !a.current: // The stored value may still lack copies, so the PUBACK must wait for them.
			known = node.Receipt{Origin: old.Origin, Seq: old.Seq, Transient: old.Transient, Repeated: true}
		}
		return errKnown
	}}
	if w.Keep {
		r = in.inOrder(r, w.Topic, a)
	}
	if a.current && w.Keep { // If the table is full, publish would send a compared value as an event, and would do so again on each connection.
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

// start starts the goroutine that sends PUBACKs. If messages get too few copies, it ends the connection, so that they are
// retransmitted.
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

// acknowledge sends the PUBACKs for first and for all messages queued behind it. It waits once for the copies of all of them.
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
	// Waiting for a known value that the log has evicted would fail forever. The files of the value table still have that value.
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

// shownFor is how long the status shows a recentWarning. The alerts last equally long.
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
