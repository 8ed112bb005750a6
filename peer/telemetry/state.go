package telemetry

import (
	"go.opentelemetry.io/otel/metric"

	"hearsay/peer/node"
)

// observeState reports 1 for the log's current state and 0 for each other state. Without the zeros, the series of a previous
// state would only go stale.
func (m *metrics) observeState(o metric.Observer, present node.LogState) {
	for _, state := range []node.LogState{node.LogLoading, node.LogComplete, node.LogAlone} {
		var is int64
		if state == present {
			is = 1
		}
		o.ObserveInt64(m.state, is, metric.WithAttributes(keyState.String(string(state))))
	}
}
