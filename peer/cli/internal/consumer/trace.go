package consumer

import (
	"encoding/binary"
	"errors"
	"log/slog"
	"math/rand/v2"
	"os/exec"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/internal/diag/attempt"
)

// A Tracer records each run of the --exec command as an OpenTelemetry span.
type Tracer interface {
	// Sample decides whether a span beneath parent is recorded.
	Sample(parent wire.Context, trace wire.TraceID) bool
	Attempted(*attempt.Attempt)
}

// attemptSpan is the span of an attempt that has begun.
type attemptSpan struct {
	attempt.Attempt
	tracer Tracer // nil if the span is not sampled
}

// beginSpan starts the span of an attempt. If the peer is too old to send a parent span, no span is recorded.
func (c *Command) beginSpan(m *api.Message, number int) *attemptSpan {
	parent, err := wire.ParseContext(m.Traceparent)
	s := &attemptSpan{Attempt: attempt.Attempt{Context: parent}}
	if err != nil || c.Tracer == nil || !c.Tracer.Sample(parent, parent.Trace) {
		return s
	}
	s.tracer = c.Tracer
	s.Attempt = attempt.Attempt{
		Context: wire.Context{Trace: parent.Trace, Sampled: true}, Parent: parent, Start: time.Now(),
		MessageID: m.ID, Topic: m.Topic, Size: len(m.Payload()), Kept: m.Kept, Number: number,
	}
	binary.BigEndian.PutUint64(s.Context.Span[:], rand.Uint64()|1)
	return s
}

// withTraceID returns log with m's trace ID as an attribute. If neither the message nor the
// command's span is sampled, there is no trace to look up, and it returns log unchanged.
func (c *Command) withTraceID(log *slog.Logger, m *api.Message) *slog.Logger {
	parent, err := wire.ParseContext(m.Traceparent)
	if err != nil || !parent.Sampled && (c.Tracer == nil || !c.Tracer.Sample(parent, parent.Trace)) {
		return log
	}
	return log.With("trace_id", parent.Trace.String())
}

// traceparent returns the parent for the command's own spans. That is this span if it is recorded, and otherwise the
// message's span, so the trace has no missing parent. The result is empty if neither exists.
func (s *attemptSpan) traceparent() string {
	if !s.Context.Valid() {
		return ""
	}
	return s.Context.String()
}

// end records the span. If isLast is true, a failure means that the message is discarded.
func (s *attemptSpan) end(failure error, stopped, isLast bool) {
	if s.tracer == nil {
		return
	}
	s.End = time.Now()
	s.ExitCode = -1
	if exit, ok := errors.AsType[*exec.ExitError](failure); ok {
		s.ExitCode = exit.ExitCode()
	}
	switch {
	case failure == nil:
		s.Outcome = attempt.Succeeded
		s.ExitCode = 0
	case stopped:
		s.Outcome = attempt.Stopped
	case errors.Is(failure, errTimeout):
		s.Outcome = attempt.TimedOut
	default:
		s.Outcome = attempt.Failed
	}
	if failure != nil && !stopped {
		s.Error = failure.Error()
		s.GivenUp = isLast
	}
	s.tracer.Attempted(&s.Attempt)
}
