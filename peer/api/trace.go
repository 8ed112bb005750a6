package api

import (
	"context"
	"net/http"
	"strings"

	"go.opentelemetry.io/otel/trace"

	"hearsay/internal/core/wire"
	"hearsay/internal/tracelabel"
	"hearsay/peer/internal/format/tracing"
)

const (
	// singleHeader carries node.Post.Single, which marks a message that a person sends by hand, so
	// that tracing prefers it.
	singleHeader = "Single-Send"
	// sentByHeader carries a tracelabel.Sender, which gives the message's trace a title.
	sentByHeader = "Sent-By"
	// notSampledHeader is the response header that says why a published message is not traced. See
	// node.Receipt.NotSampled.
	notSampledHeader = "Not-Sampled"
)

// inTraceOf returns a context with the W3C trace context and baggage of a request.
func inTraceOf(ctx context.Context, r *http.Request) context.Context {
	state := tracing.State{Tracestate: strings.Join(r.Header["Tracestate"], ","), Baggage: strings.Join(r.Header["Baggage"], ",")}
	return tracing.ContinueText(ctx, r.Header.Get("Traceparent"), state)
}

// withParent returns ctx with its span replaced by traceparent, if that is valid. The tracestate
// and the baggage stay.
func withParent(ctx context.Context, traceparent string) context.Context {
	state := tracing.State{Tracestate: trace.SpanContextFromContext(ctx).TraceState().String()}
	return tracing.ContinueText(ctx, traceparent, state)
}

// inSameTrace reports whether ctx has a span in the trace of traceparent.
func inSameTrace(ctx context.Context, traceparent string) bool {
	other, err := wire.ParseContext(traceparent)
	return err == nil && other.Trace == spanOf(ctx).Trace
}

// spanOf returns the span in ctx. The result is not valid if there is none.
func spanOf(ctx context.Context) wire.Context {
	span := trace.SpanContextFromContext(ctx)
	return wire.Context{Trace: wire.TraceID(span.TraceID()), Span: wire.SpanID(span.SpanID()), Sampled: span.IsSampled()}
}

// setTraceHeaders gives a request the span, the tracestate and the baggage of ctx. It does not use
// OpenTelemetry's global propagator, which does nothing unless the program has set it.
func setTraceHeaders(ctx context.Context, header http.Header) {
	if span := spanOf(ctx); span.Valid() {
		header.Set("Traceparent", span.String())
	}
	state := tracing.StateOf(ctx)
	if state.Tracestate != "" {
		header.Set("Tracestate", state.Tracestate)
	}
	if state.Baggage != "" {
		header.Set("Baggage", state.Baggage)
	}
	if sender := tracelabel.SenderOf(ctx); sender != "" {
		header.Set(sentByHeader, string(sender))
	}
}
