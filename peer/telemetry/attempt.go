package telemetry

import (
	"cmp"

	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/peer/internal/diag/attempt"
)

// maxAttempts is the capacity of the queue of `listen --exec` runs that wait to become spans. Processes cannot start fast
// enough to fill it in normal operation. If it is full, further attempts are dropped and counted.
const maxAttempts = 256

// Attempted records one run of the command of `hearsay listen --exec` as a span. It never blocks. Only one goroutine may call
// it.
func (t *Telemetry) Attempted(a *attempt.Attempt) {
	if t != nil && t.traces {
		t.events.attempts.put(a, t.events)
	}
}

func (s *spans) attempted(a *attempt.Attempt) {
	span := s.start(nameExec, tracepb.Span_SPAN_KIND_CONSUMER, a.Context, a.Start)
	if span == nil {
		return
	}
	span.parent(a.Parent, true)
	span.add(executing)
	span.string(semconv.MessagingDestinationNameKey, cmp.Or(a.Topic, destination))
	span.string(semconv.MessagingMessageIDKey, a.MessageID)
	span.int(semconv.MessagingMessageBodySizeKey, a.Size)
	if a.Kept {
		span.bool(keyKept, true)
	}
	span.int(keyAttempt, a.Number)
	span.string(keyOutcome, a.Outcome)
	if a.ExitCode >= 0 {
		span.int(semconv.ProcessExitCodeKey, a.ExitCode)
	}
	if a.GivenUp {
		span.bool(keyGivenUp, true)
	}
	if a.Error != "" {
		span.string(semconv.ErrorTypeKey, a.Outcome)
		span.fail(a.Error)
	}
	span.end(a.End)
}
