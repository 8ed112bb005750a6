package node

import (
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/tracing"
	"hearsay/peer/wire"
)

// singleLimiter is what package telemetry has beyond TraceLimiter.
type singleLimiter interface {
	AdmitSingle(now time.Time, parent wire.Context, trace wire.TraceID) (notSampled string)
	TracesRecords() bool
}

// tracerOf returns what decides for the outbox which messages are traced. The Telemetry may be nil.
func tracerOf(t Telemetry) (tracer outbox.Tracer) {
	if t == nil {
		tracer.AdmitSingle = func(time.Time, wire.Context, wire.TraceID) string { return tracing.Off }
	}
	if limiter, ok := t.(TraceLimiter); ok {
		tracer.Admit = limiter.Admit
	}
	if limiter, ok := t.(singleLimiter); ok {
		tracer.AdmitSingle = limiter.AdmitSingle
		tracer.Records = limiter.TracesRecords()
	}
	return tracer
}
