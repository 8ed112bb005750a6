package api

import (
	"context"
	"net/http"
	"strings"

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

// setTraceHeaders gives a request its traceparent, and the tracestate and baggage of ctx.
func setTraceHeaders(ctx context.Context, header http.Header, traceparent string) {
	state := tracing.StateOf(ctx)
	if traceparent != "" {
		header.Set("Traceparent", traceparent)
	}
	if traceparent != "" && state.Tracestate != "" {
		header.Set("Tracestate", state.Tracestate)
	}
	if state.Baggage != "" {
		header.Set("Baggage", state.Baggage)
	}
	if sender := tracelabel.SenderOf(ctx); sender != "" {
		header.Set(sentByHeader, string(sender))
	}
}
