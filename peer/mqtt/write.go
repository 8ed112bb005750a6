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

// gate is the interface to the node: it publishes messages, and reads the node's state. A Server and a Bridge each have one.
type gate struct {
	node       *node.Node
	core       *gateway.Core
	table      *values.Table // Only the node's loop may access the table.
	tracer     tracer        // nil without telemetry
	publishers publishers    // nil without telemetry
	maxPacket  int           // the largest packet that this peer accepts
	site       siteNames
	partsLock  chan struct{} // a lock that is held while a large payload is published in parts

	// offers has the latest version of each retained message that has arrived over a bridge, to detect outdated ones.
	// Only the node's event loop accesses it.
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

// post publishes a message. It does not wait until the message is on disk or replicated.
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

// onLoop runs do on the node's event loop, and waits for it. Messages that were posted earlier enter the log first.
// If the node has stopped, onLoop does nothing.
func (s *gate) onLoop(do func(now time.Time)) {
	_ = s.core.Call(context.Background(), s.turn(do))
}

// onLoopInline is like onLoop, but runs do on the caller's goroutine if the event loop is idle.
// A PUBLISH takes the same shortcut, so one that arrives later could otherwise run before do.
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

// following returns a function that assigns the version of a write which replaces the retained message old.
// The version is the next one after that of old, so any newer write at another peer still wins.
// The function fails with errChanged if old is no longer the topic's value.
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

// recordOf returns the write that stores internal state, such as a session or a will, as a retained message on topic.
// The message is transient, so it reaches all peers without taking room in the log.
func (s *gate) recordOf(topic string, text []byte) write {
	post := node.Post{Topic: topic, Text: text, Headers: urgently, Keep: true, Transient: true}
	return write{Post: post, date: func(now time.Time, head *wire.Head) (uint64, error) {
		// Skip one version. Another peer may be deleting the previous record with that version, and the new record must win.
		return s.nextVersion(now, topic) + 1, s.table.CheckReserve(head, len(text))
	}}
}

// deleteValue deletes the retained message on topic, unless it is no longer the message seen.
// Errors are ignored, because the message then remains for a later attempt.
func (s *gate) deleteValue(ctx context.Context, topic string, seen values.Stamp) {
	w := s.recordOf(topic, nil)
	w.date = s.following(seen)
	_, _ = s.post(ctx, w)
}
