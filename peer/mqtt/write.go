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

// errChanged means that a write was dropped because the value that it was meant to replace has changed.
var errChanged = errors.New("the value has changed")

// gate publishes messages to a node, and reads the node's state. A Server and a Bridge each have one.
type gate struct {
	node       *node.Node
	core       *gateway.Core
	table      *values.Table // Only the node's loop may access the table.
	tracer     tracer        // nil without telemetry
	publishers publishers    // nil without telemetry
	maxPacket  int           // the largest packet that this peer accepts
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

// write is a message to publish to the node, with its options.
type write struct {
	node.Post
	parent wire.Context
	client string       // the publisher's client ID, for the span
	alone  bool         // No other message waits behind this one, so try to publish it without waking the node's loop.
	date   outbox.Dater // assigns the version of a retained message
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

// onLoop runs do on the node's loop, after all accepted messages have entered the log. If the node has stopped, it does nothing.
func (s *gate) onLoop(do func(now time.Time)) {
	_ = s.core.Call(context.Background(), s.turn(do))
}

// onLoopInline is like onLoop, but runs do on the caller's goroutine if the loop is idle. That keeps a later PUBLISH from overtaking
// it.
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

// nextVersion returns a version that is higher than that of the topic's value. It must run on the node's loop.
func (s *gate) nextVersion(now time.Time, topic string) uint64 {
	version, _ := s.core.Log.NextVersion(now, &wire.Head{Topic: topic}, 0) // An empty payload always fits, so there is no error.
	return version
}

// following returns a Dater for a write that replaces the value old, but loses to any later value.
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

// recordOf returns the write for one of the server's own records. Records are transient values, so they never enter the log.
func (s *gate) recordOf(topic string, text []byte) write {
	post := node.Post{Topic: topic, Text: text, Headers: urgently, Keep: true, Transient: true}
	return write{Post: post, date: func(now time.Time, head *wire.Head) (uint64, error) {
		// Add one, so that the record wins over another peer's deletion of the previous version.
		return s.nextVersion(now, topic) + 1, s.table.CheckReserve(head, len(text))
	}}
}

// deleteValue deletes a record or a payload part, unless it has changed since the caller saw it. After an error, the value remains for
// a later attempt.
func (s *gate) deleteValue(ctx context.Context, topic string, seen values.Stamp) {
	w := s.recordOf(topic, nil)
	w.date = s.following(seen)
	_, _ = s.post(ctx, w)
}
