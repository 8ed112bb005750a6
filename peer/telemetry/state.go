package telemetry

import (
	"go.opentelemetry.io/otel/metric"

	"hearsay/peer/node"
)

// observeState reports every state, so that a series which has been 1 goes to 0 and does not merely go stale.
func (m *metrics) observeState(o metric.Observer, present node.LogState) {
	for _, state := range []node.LogState{node.LogLoading, node.LogComplete, node.LogAlone} {
		var is int64
		if state == present {
			is = 1
		}
		o.ObserveInt64(m.state, is, metric.WithAttributes(keyState.String(string(state))))
	}
}
