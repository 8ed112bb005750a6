package mqtt

import (
	"context"
	"net"
	"slices"
	"sync"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/node"
)

// response is what a faultyBroker does with a request. The zero value accepts it.
type response struct {
	reason packet.Reason // of the answer, or of a DISCONNECT if there is no answer
	omits  bool          // it sends no answer
	closes bool
}

// temporaryFailures are the ways to fail a request that do not say whose fault it is.
var temporaryFailures = map[string]response{
	"refusal":    {reason: packet.Unacceptable},
	"quota":      {reason: packet.QuotaExceeded},
	"no answer":  {omits: true},
	"close":      {omits: true, closes: true},
	"disconnect": {reason: packet.QuotaExceeded, omits: true, closes: true},
}

// faultyBroker is a foreign broker with one persistent session. Its hooks may be nil, and run under its lock.
type faultyBroker struct {
	onPublish   func(*packet.Packet) response
	onSubscribe func([]packet.Filter) response
	offers      packet.Properties // further properties of CONNACK
	forgets     bool              // CONNACK never reports a session.

	mu       sync.Mutex
	conn     net.Conn
	connects []time.Time
	filters  map[string]bool
	events   []string
	retained map[string]string
	queue    []packet.Packet // the messages that the bridge has yet to acknowledge
	lastID   uint16
}

// shopWith starts a site of one peer, and returns the settings of a bridge from it to the broker.
func (w *wan) shopWith(b *faultyBroker) (*peer, BridgeConfig) {
	b.filters = map[string]bool{}
	b.retained = map[string]string{}
	addr := w.serve(1, func() net.Conn {
		ours, theirs := net.Pipe()
		context.AfterFunc(w.t.Context(), func() { _ = theirs.Close() })
		go b.serve(theirs)
		return ours
	})
	return w.site(1, node.Config{}, Config{}).peers[0], BridgeConfig{Addrs: []string{addr}, Out: []string{"sales/#"}, In: []string{"prices/#"}}
}

func (b *faultyBroker) serve(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	r := packet.Reader{From: conn, Version: packet.V5, Limit: 1 << 24}
	var p packet.Packet
	for r.Read(&p) == nil && b.handle(conn, &p) {
	}
}

// handle reports whether the connection stays open.
func (b *faultyBroker) handle(conn net.Conn, p *packet.Packet) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.conn = conn
	switch p.Type {
	case packet.Connect:
		offers := append(packet.Properties{{ID: packet.ReceiveMaximum, Number: 100}}, b.offers...)
		b.write(packet.Packet{Type: packet.Connack, Present: len(b.connects) > 0 && !b.forgets, Properties: offers})
		b.write(b.queue...)
		b.connects = append(b.connects, time.Now())
	case packet.Pingreq:
		b.write(packet.Packet{Type: packet.Pingresp})
	case packet.Puback:
		if p.Reason.Failed() {
			return false
		}
		b.queue = slices.DeleteFunc(b.queue, func(m packet.Packet) bool { return m.ID == p.ID })
	case packet.Subscribe:
		return b.handleSubscribe(p)
	case packet.Publish:
		return b.handlePublish(p)
	}
	return true
}

func (b *faultyBroker) handleSubscribe(p *packet.Packet) bool {
	var r response
	if b.onSubscribe != nil {
		r = b.onSubscribe(p.Filters)
	}
	suback := packet.Packet{Type: packet.Suback, ID: p.ID}
	for _, f := range p.Filters {
		b.filters[f.Text] = r == response{}
		suback.Reasons = append(suback.Reasons, max(r.reason, 1))
	}
	return b.respond(r, suback)
}

func (b *faultyBroker) handlePublish(p *packet.Packet) bool {
	var r response
	if b.onPublish != nil {
		r = b.onPublish(p)
	}
	switch {
	case r != response{}:
	case p.Retain:
		b.retained[p.Topic] = string(p.Payload)
	default:
		b.events = append(b.events, string(p.Payload))
	}
	return p.QoS == 0 || b.respond(r, packet.Packet{Type: packet.Puback, ID: p.ID, Reason: r.reason})
}

func (b *faultyBroker) respond(r response, answer packet.Packet) bool {
	if !r.omits {
		b.write(answer)
	} else if r.reason != 0 {
		b.write(packet.Packet{Type: packet.Disconnect, Reason: r.reason})
	}
	return !r.closes
}

func (b *faultyBroker) write(list ...packet.Packet) {
	for _, p := range list {
		_, _ = b.conn.Write(packet.Append(nil, &p, packet.V5))
	}
}

// offer sends the bridge a message at QoS 1, also on later connections until it is acknowledged.
func (b *faultyBroker) offer(p packet.Packet) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.lastID++
	p.Type = packet.Publish
	p.QoS = 1
	p.ID = b.lastID
	b.queue = append(b.queue, p)
	b.write(p)
}

// locked runs a function that reads or changes the broker.
func (b *faultyBroker) locked(do func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	do()
}

// wantEvents allows any order and duplicates. It also checks that no two connections were less than a second apart.
func (b *faultyBroker) wantEvents(shop *peer, want ...string) {
	t := shop.lan.t
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	got := slices.Compact(slices.Sorted(slices.Values(b.events)))
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Fatalf("the broker has %d of %d events: %.20q\n%s", len(got), len(want), got[:min(len(got), 20)], shop.lan.log())
	}
	for i := 1; i < len(b.connects); i++ {
		if gap := b.connects[i].Sub(b.connects[i-1]); gap < time.Second {
			t.Fatalf("two connections are %v apart", gap)
		}
	}
}
