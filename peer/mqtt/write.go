package mqtt

import (
	"context"
	"errors"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/diag/attempt"
	"hearsay/peer/internal/shell/gateway"
	"hearsay/peer/internal/shell/sending"
	"hearsay/peer/node"
)

// errChanged is for a write that was meant for a value which the topic no longer has.
var errChanged = errors.New("the value has changed")

// gate is the way into a node and out of it. A server has one, and so has a bridge.
type gate struct {
	node       *node.Node
	core       *gateway.Core
	table      *values.Table // of the node's loop
	tracer     tracer        // nil if there is none
	publishers publishers    // likewise
	maxPacket  int           // the largest packet that it takes
	site       siteNames
	partsLock  chan struct{} // holds a value while a payload is sent in parts

	// offers has the values that bridges have brought. Only the node's loop accesses it.
	offers dating.Offers[func(error)]
}

func openGate(n *node.Node, telemetry node.Telemetry) *gate {
	core := gateway.Open(n)
	s := &gate{
		node: n, core: core, table: core.Log.ValueTable(), partsLock: make(chan struct{}, 1),
		maxPacket: int(min(core.SetBytes/payloadShare, maxPayload)) + packetRoom,
	}
	s.tracer, _ = telemetry.(tracer)
	s.publishers, _ = telemetry.(publishers)
	return s
}

// write is a message on its way into the node.
type write struct {
	node.Post
	parent wire.Context
	client string       // its publisher's ID, for the span
	alone  bool         // no other waits behind it, so it is not worth waking the node's loop
	date   outbox.Dater // of a value
}

// post publishes a message, and does not wait for copies.
func (s *gate) post(ctx context.Context, w write) (node.Receipt, error) {
	options := sending.Options{Parent: w.parent, TryTurn: w.alone, Date: w.date}
	if client := w.client; client != "" && s.publishers != nil {
		options.Accepted = func(r outbox.Receipt) {
			s.publishers.Accepted(attempt.Publication{Origin: r.Origin, Seq: r.Seq, Transient: r.Lane == outbox.Transient, ClientID: client})
		}
	}
	r, err := s.core.Sender.Post(ctx, (*outbox.Post)(&w.Post), options)
	return node.Receipt{Origin: r.Origin, Seq: r.Seq, Transient: r.Lane == outbox.Transient, Repeated: r.Repeated}, err
}

// onLoop runs a function in a turn of the node's loop, with all that was accepted in the log. After the node's end it does nothing.
func (s *gate) onLoop(do func(now time.Time)) {
	_ = s.core.Call(context.Background(), s.turn(do))
}

// onLoopInline is onLoop on the caller's goroutine if the loop is idle, so that a later PUBLISH does not overtake it.
func (s *gate) onLoopInline(do func(now time.Time)) {
	if !s.core.Try(s.turn(do)) {
		s.onLoop(do)
	}
}

func (s *gate) turn(do func(now time.Time)) func(time.Time) {
	return func(now time.Time) {
		s.core.Sender.Publish()
		do(now)
	}
}

// nextVersion beats the topic's value. It runs on the loop.
func (s *gate) nextVersion(now time.Time, topic string) uint64 {
	version, _ := s.core.Log.NextVersion(now, &wire.Head{Topic: topic}, 0) // an empty text always has room
	return version
}

// following is a Dater for a write that replaces one value, and loses to any later one.
func (s *gate) following(old values.Stamp) outbox.Dater {
	return func(_ time.Time, head *wire.Head) (uint64, error) {
		v := s.table.Get(head.Topic)
		if v == nil || v.Stamp != old {
			return 0, errChanged
		}
		version := dating.Following(s.table, v)
		s.table.Backdate(version)
		return version, nil
	}
}

var urgently = []node.Header{{Key: values.UrgentHeader, Value: "1"}}

// recordOf is the write of one of the server's own records. They are transient values, so they never enter the log.
func (s *gate) recordOf(topic string, text []byte) write {
	post := node.Post{Topic: topic, Text: text, Headers: urgently, Keep: true, Transient: true}
	return write{Post: post, date: func(now time.Time, head *wire.Head) (uint64, error) {
		// One more, to beat another peer's deletion of the previous version.
		return s.nextVersion(now, topic) + 1, s.table.CheckReserve(head, len(text))
	}}
}

// deleteValue deletes a record or a part, unless it has changed. After an error it stays for the next try.
func (s *gate) deleteValue(ctx context.Context, topic string, seen values.Stamp) {
	w := s.recordOf(topic, nil)
	w.date = s.following(seen)
	_, _ = s.post(ctx, w)
}
