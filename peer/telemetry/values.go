package telemetry

import (
	"go.opentelemetry.io/otel/metric"

	"hearsay/peer/node"
)

// valueMetrics are those of kept values. None has a topic as a label, since topics are without number.
type valueMetrics struct {
	count, size, limit metric.Int64ObservableUpDownCounter
	copied, superseded metric.Int64ObservableCounter
	refused, dropped   metric.Int64ObservableCounter
}

func newValueMetrics(
	level func(name, unit, description string) metric.Int64ObservableUpDownCounter,
	counter func(name, unit, description string) metric.Int64ObservableCounter,
) valueMetrics {
	return valueMetrics{
		count:      level("hearsay.values", "{value}", "Topics that have a kept value."),
		size:       level("hearsay.values.size", "By", "Bytes of the kept values and deletions."),
		limit:      level("hearsay.values.limit", "By", "The size beyond which this peer refuses to set more values."),
		copied:     counter("hearsay.values.copied", "{message}", "Copies that this peer has published to keep values in the log."),
		superseded: counter("hearsay.values.superseded", "{message}", "Kept messages that came after a newer value of their topic."),
		refused:    counter("hearsay.values.refused", "{value}", "Values that this peer refused to set, at a limit."),
		dropped:    counter("hearsay.values.dropped", "{value}", "Values of other peers for which this peer had no room."),
	}
}

func (m *valueMetrics) observe(o metric.Observer, s *node.ValueStatus) {
	o.ObserveInt64(m.count, int64(s.Count))
	o.ObserveInt64(m.size, int64(s.Bytes))
	o.ObserveInt64(m.limit, int64(s.Limit))
	o.ObserveInt64(m.copied, int64(s.Copied))
	o.ObserveInt64(m.superseded, int64(s.Superseded))
	o.ObserveInt64(m.refused, int64(s.Refused))
	o.ObserveInt64(m.dropped, int64(s.Dropped))
}
