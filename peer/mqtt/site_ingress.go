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

// errKnown is for a value that does not replace the one that is here.
var errKnown = errors.New("the value is known")

// siteIngress has the messages of one connection enter this site: at a bridge, or at the server that is its far end.
type siteIngress struct {
	gate   *gate
	bridge string // whose idempotency keys they get
	client string // for their spans
	out    *output
	counts *crossings

	postOf  func(*packet.Packet) node.Post
	refused func(topic string, r *refusal)
	missed  func(bridging.Loss)

	// Only a bridge sets these fields. A server needs none of them, because the bridge that it refuses makes the dead letter.
	setAside     func(context.Context, *packet.Packet, *arrival, *acknowledgement) error // takes the place of refused
	acknowledged func()

	unsynced   chan *acknowledgement // at its limit, the connection is not read
	unreported bridging.Loss         // that the next message will show
	cloned     atomic.Bool           // A clone of this site has taken events, which untold does not say yet.
	order      valueOrder
}

// arrival is what a PUBLISH has beside the message.
type arrival struct {
	trail   *crossing.Trail // nil if the message begins at a foreign broker
	parent  wire.Context
	current bool
	loss    bridging.Loss
}

// unpack takes a bridge's own properties out of a PUBLISH.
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
			a.parent, _ = wire.ParseContext(property.Text) // a bad one begins a new trace
			continue
		case currentProperty:
			a.current = true
			continue
		case missedProperty:
			a.loss.Add(bridging.ParseLoss(property.Text))
			continue
		case escapedProperty:
			key, value, _ := strings.Cut(property.Text, "=")
			property.Key, _ = url.QueryUnescape(key) // a bad one is empty
			property.Text, _ = url.QueryUnescape(value)
		}
		rest = append(rest, property)
	}
	p.Properties = rest
	return a
}

// take handles a PUBLISH under its topic here, unless that is denied. After an error no later message may be taken.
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
		ack.refusal = refuse(causeTopic, packet.Unacceptable, "the message has passed more than %d sites: look for a circle of bridges", crossing.MaxSites)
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

// lastingRefusal is the refusal for an error that the message would meet again, or nil.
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
	w.Async = true // its acknowledgement waits for the copies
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
	tells := in.unreported != (bridging.Loss{}) && !w.Keep && !w.Transient // a value would show it for ever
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
		case old.Own && !a.current: // it may still lack copies
			known = node.Receipt{Origin: old.Origin, Seq: old.Seq, Transient: old.Transient, Repeated: true}
		}
		return errKnown
	}}
	if w.Keep {
		r = in.inOrder(r, w.Topic, a)
	}
	if a.current && w.Keep { // without room, it must not become an event at each connection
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

// start begins to acknowledge. The connection ends if messages get too few copies, so that they come again.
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

// acknowledge answers a message and all that wait behind it, after one wait for their copies.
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
	if errors.Is(err, outbox.ErrEvicted) { // a known value would fail for ever, and the files of values have it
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

// recentWarning is a trouble that the status warns of for a while.
type recentWarning struct {
	mu     sync.Mutex
	text   string
	remedy string
	at     time.Time
}

// shownFor is that while: as long as the alerts last.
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
