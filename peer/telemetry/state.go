package telemetry

import (
	"go.opentelemetry.io/otel/metric"

	"hearsay/peer/node"
)

// observeState reports whether the peer is loading, complete or alone, as one series for each
// state: 1 for the current state, and 0 for the others. Without the zeros, a previous state would
// keep showing 1 until its series went stale.
func (m *metrics) observeState(o metric.Observer, present node.LogState) {
	for _, state := range []node.LogState{node.LogLoading, node.LogComplete, node.LogAlone} {
		var is int64
		if state == present {
			is = 1
		}
		o.ObserveInt64(m.state, is, metric.WithAttributes(keyState.String(string(state))))
	}
}
