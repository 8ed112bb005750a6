package telemetry

import (
	"cmp"

	"go.opentelemetry.io/otel/metric"

	"hearsay/peer/node"
)

// readerMetrics holds the instruments for the lag of the mesh's named readers, as this peer sees it.
type readerMetrics struct {
	lag, atRisk, withLoss      metric.Int64ObservableUpDownCounter
	lagByName, unnamed, halted metric.Int64ObservableUpDownCounter
}

func newReaderMetrics(level func(name, unit, description string) metric.Int64ObservableUpDownCounter) readerMetrics {
	return readerMetrics{
		lag:       level("hearsay.readers.lag", "s", "Age of the oldest message that waits for a named reader, MQTT session or group of the mesh."),
		atRisk:    level("hearsay.readers.at_risk", "{reader}", "Named readers, MQTT sessions and groups whose oldest waiting message has used three quarters of its time in the log."),
		withLoss:  level("hearsay.readers.with_loss", "{reader}", "Named readers, MQTT sessions and groups that are not connected, and have missed messages."),
		lagByName: level("hearsay.reader.lag", "s", "The lag of a reader, for up to 100 names."),
		halted:    level("hearsay.reader.halted", "{reader}", "1 for a named reader or group that is failing or disconnected, with its machine, for up to 100 names."),
		unnamed:   level("hearsay.readers.unnamed", "{reader}", "Named readers, MQTT sessions and groups that have no room in hearsay_reader_lag_seconds."),
	}
}

func (m *readerMetrics) observe(o metric.Observer, s *node.Status) {
	sum := cmp.Or(s.Readers, &node.ReadersStatus{})
	o.ObserveInt64(m.lag, sum.LagMS/1000)
	o.ObserveInt64(m.atRisk, int64(sum.AtRisk))
	o.ObserveInt64(m.withLoss, int64(sum.WithLoss))
	o.ObserveInt64(m.unnamed, int64(sum.Unnamed))
	for _, r := range s.HaltedReaders {
		o.ObserveInt64(m.halted, 1, metric.WithAttributes(keyReader.String(r.Name), keyKind.String(r.Kind), keyMachine.String(r.Peer), keyState.String(r.State)))
	}
	for _, r := range s.ReaderLags {
		o.ObserveInt64(m.lagByName, r.LagMS/1000, metric.WithAttributes(keyReader.String(r.Name), keyKind.String(r.Kind)))
	}
}
