package telemetry

import (
	"go.opentelemetry.io/otel/metric"

	"hearsay/peer/node"
)

// observeAbsent reports the absent machines. Machines with the same name and state share a series,
// which has the longest of their absences.
func (m *metrics) observeAbsent(o metric.Observer, machines []node.AbsentMachine) {
	type series struct{ name, state string }
	away := map[series]int64{}
	vanished := map[string]int64{}
	for _, machine := range machines {
		s := series{machine.Name, machine.State}
		away[s] = max(away[s], machine.AwayMS)
		if machine.Vanished {
			vanished[machine.Name] = max(vanished[machine.Name], machine.AwayMS)
		}
	}
	for s, ms := range away {
		o.ObserveInt64(m.away, ms/1000, metric.WithAttributes(keyMachine.String(s.name), keyState.String(s.state)))
	}
	for name, ms := range vanished {
		o.ObserveInt64(m.vanished, ms/1000, metric.WithAttributes(keyMachine.String(name)))
	}
}
