package node

import (
	"time"

	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/tracing"
)

// singleLimiter has the optional methods of a Telemetry that decide whether a message with Post.Single, or an internal record, is traced.
// Package telemetry implements them in addition to TraceLimiter.
type singleLimiter interface {
	AdmitSingle(now time.Time, parent wire.Context, trace wire.TraceID) (notSampled string)
	TracesRecords() bool
}

// tracerOf returns the functions with which the outbox decides which messages are traced. t may be nil.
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
