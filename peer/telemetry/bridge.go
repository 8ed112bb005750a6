package telemetry

import (
	"go.opentelemetry.io/otel/metric"

	"hearsay/peer/node"
)

// bridgeMetrics holds the instruments for the bridge to another site. A peer without a bridge does not report them.
type bridgeMetrics struct {
	connected, down, behind                             metric.Int64ObservableUpDownCounter
	sent, received, duplicates, looped, refused, missed metric.Int64ObservableCounter

	stuck       metric.Int64ObservableUpDownCounter
	deadLetters metric.Int64ObservableCounter

	sentBytes, receivedBytes metric.Int64ObservableCounter
}

func newBridgeMetrics(
	level func(name, unit, description string) metric.Int64ObservableUpDownCounter,
	counter func(name, unit, description string) metric.Int64ObservableCounter,
) bridgeMetrics {
	return bridgeMetrics{
		connected:  level("hearsay.bridge.connected", "{connection}", "1 while this peer's bridge is connected; 0 while it is down or on standby."),
		down:       level("hearsay.bridge.down", "s", "How long the bridge has been down."),
		behind:     level("hearsay.bridge.behind", "s", "Age of the oldest message that the bridge has read but not yet forwarded."),
		sent:       counter("hearsay.bridge.sent", "{message}", "Messages that the far end has accepted."),
		received:   counter("hearsay.bridge.received", "{message}", "Messages from the far end that were published here."),
		duplicates: counter("hearsay.bridge.duplicates", "{message}", "Duplicate messages from the far end that were dropped."),
		looped:     counter("hearsay.bridge.looped", "{message}", "Messages that were not sent back to a site that they had already passed through."),
		refused:    counter("hearsay.bridge.refused", "{message}", "Messages that either end refused, and that were skipped."),
		missed:     counter("hearsay.bridge.missed", "{message}", "Messages that were gone before they could cross; an unknown number counts as one."),

		stuck:       level("hearsay.bridge.stuck", "s", "How long a direction has made no progress although the far end accepts connections."),
		deadLetters: counter("hearsay.bridge.dead_letters", "{message}", "Refused events that were stored as dead letters."),

		sentBytes:     counter("hearsay.bridge.io.sent", "By", "Bytes that the bridge has sent, without the headers of TCP and IP."),
		receivedBytes: counter("hearsay.bridge.io.received", "By", "Bytes that the bridge has received, without the headers of TCP and IP."),
	}
}

func (m *bridgeMetrics) observe(o metric.Observer, s *node.BridgeStatus) {
	if s == nil {
		return
	}
	var connected int64
	if s.Addr != "" {
		connected = 1
	}
	o.ObserveInt64(m.connected, connected)
	o.ObserveInt64(m.down, s.DownMS/1000)
	o.ObserveInt64(m.behind, s.BehindMS/1000)
	o.ObserveInt64(m.sent, int64(s.Sent))
	o.ObserveInt64(m.received, int64(s.Received))
	o.ObserveInt64(m.duplicates, int64(s.Duplicates))
	o.ObserveInt64(m.looped, int64(s.Looped))
	o.ObserveInt64(m.refused, int64(s.Refused))
	o.ObserveInt64(m.missed, int64(s.Missed))
	o.ObserveInt64(m.stuck, s.StuckMS/1000)
	o.ObserveInt64(m.deadLetters, int64(s.DeadLetters))
	o.ObserveInt64(m.sentBytes, int64(s.SentBytes))
	o.ObserveInt64(m.receivedBytes, int64(s.ReceivedBytes))
}
