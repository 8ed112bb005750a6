package telemetry

import (
	"cmp"
	"encoding/binary"
	"math/rand/v2"
	"sync"

	"go.opentelemetry.io/otel/metric"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/peer/internal/diag/attempt"
	"hearsay/peer/node"
)

// maxDeliveries is the capacity of the queue of deliveries that wait to become spans. It holds two messages for every client of
// a full MQTT server. If it is full, further deliveries are dropped and counted.
const maxDeliveries = 4096

// deliveries adds a lock to a single-producer ring buffer, so that many goroutines can write to it. The buffer is allocated on
// the first delivery.
type deliveries struct {
	mu     sync.Mutex
	ration ration // a rate limit, because one traced message may have a thousand subscribers
	ring   ring[attempt.Delivery]
}

// Delivered records a span for a traced message that was sent to an MQTT client or to a member of a consumer group. It never
// waits for the collector.
func (t *Telemetry) Delivered(d *attempt.Delivery) {
	if t == nil || !t.traces {
		return
	}
	q := &t.events.deliveries
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.ration.take(d.End) {
		q.ring.dropped.Add(1)
		return
	}
	// This is no data race: the goroutine that builds spans reads slots only after put has advanced
	// the ring's tail.
	if q.ring.slots == nil {
		q.ring.slots = make([]attempt.Delivery, maxDeliveries)
	}
	q.ring.put(d, t.events)
}

func (s *spans) delivered(d *attempt.Delivery) {
	ids := d.Parent
	binary.BigEndian.PutUint64(ids.Span[:], rand.Uint64()|1)
	name := nameDeliver
	if d.Group != "" {
		name = nameAssign
	}
	span := s.start(name, tracepb.Span_SPAN_KIND_CONSUMER, ids, d.Start)
	if span == nil {
		return
	}
	span.parent(d.Parent, true)
	span.add(delivering)
	span.string(semconv.MessagingDestinationNameKey, cmp.Or(d.Topic, destination))
	span.string(semconv.MessagingMessageIDKey, d.MessageID)
	span.int(semconv.MessagingMessageBodySizeKey, d.Size)
	span.string(semconv.MessagingClientIDKey, d.ClientID)
	if d.Group != "" {
		span.string(semconv.MessagingConsumerGroupNameKey, d.Group)
	} else {
		span.int(keyQoS, d.QoS)
	}
	span.end(d.End)
}

var delivering = encoded(
	semconv.MessagingSystemKey.String("hearsay"),
	semconv.MessagingOperationName("deliver"),
	semconv.MessagingOperationTypeProcess,
)

// mqttMetrics holds the instruments for the MQTT server. A peer without an MQTT server does not report them.
type mqttMetrics struct {
	connections                   metric.Int64ObservableUpDownCounter
	accepted, received, delivered metric.Int64ObservableCounter
	missed, wills, refused        metric.Int64ObservableCounter
}

func newMQTTMetrics(
	level func(name, unit, description string) metric.Int64ObservableUpDownCounter,
	counter func(name, unit, description string) metric.Int64ObservableCounter,
) mqttMetrics {
	return mqttMetrics{
		connections: level("hearsay.mqtt.connections", "{connection}", "Connected MQTT clients."),
		accepted:    counter("hearsay.mqtt.accepted", "{connection}", "MQTT connections that were accepted."),
		received:    counter("hearsay.mqtt.received", "{message}", "Messages that MQTT clients published here."),
		delivered:   counter("hearsay.mqtt.delivered", "{message}", "Messages sent to MQTT clients."),
		missed:      counter("hearsay.mqtt.missed", "{message}", "Messages that were gone before an MQTT client got them; an unknown number counts as one."),
		wills:       counter("hearsay.mqtt.wills", "{message}", "Wills that this peer has published."),
		refused:     counter("hearsay.mqtt.refused", "{refusal}", "MQTT connections, messages and filters that were refused, and clients that were disconnected, by reason."),
	}
}

func (m *mqttMetrics) observe(o metric.Observer, s *node.MQTTStatus) {
	if s == nil {
		return
	}
	o.ObserveInt64(m.connections, int64(s.Connections))
	o.ObserveInt64(m.accepted, int64(s.Accepted))
	o.ObserveInt64(m.received, int64(s.Received))
	o.ObserveInt64(m.delivered, int64(s.Delivered))
	o.ObserveInt64(m.missed, int64(s.Missed))
	o.ObserveInt64(m.wills, int64(s.Wills))
	for reason, n := range s.Refused {
		o.ObserveInt64(m.refused, int64(n), metric.WithAttributes(keyReason.String(reason)))
	}
}
