package tracing

import (
	"context"
	"slices"
	"strings"

	"go.opentelemetry.io/otel/baggage"
	"go.opentelemetry.io/otel/trace"

	"hearsay/internal/core/wire"
)

// These message headers hold the W3C trace context. They are ordinary headers, so peers of every release store and relay them.
const (
	StateHeader   = "tracestate"
	BaggageHeader = "baggage"
)

// State is the W3C tracestate and baggage that accompany a traceparent, as text. The zero value is empty.
type State struct {
	Tracestate string
	Baggage    string
}

// StateOf returns the tracestate of the span in ctx, and the baggage of ctx.
func StateOf(ctx context.Context) State {
	return StateWith(ctx, new(trace.SpanContextFromContext(ctx)))
}

// StateWith is StateOf for a caller that has already looked up the span in ctx.
func StateWith(ctx context.Context, span *trace.SpanContext) State {
	var s State
	if span.IsValid() {
		s.Tracestate = span.TraceState().String()
	}
	if bag := baggage.FromContext(ctx); bag.Len() > 0 {
		members := strings.Split(bag.String(), ",")
		slices.Sort(members) // the members come in random map order
		s.Baggage = strings.Join(members, ",")
	}
	return s
}

// StateIn returns the state in the headers of a message. Repeated headers form one list, as in HTTP.
func StateIn(headers []wire.Header) State {
	var states, bags []string
	for _, h := range headers {
		switch h.Key {
		case StateHeader:
			states = append(states, h.Value)
		case BaggageHeader:
			bags = append(bags, h.Value)
		}
	}
	return State{Tracestate: strings.Join(states, ","), Baggage: strings.Join(bags, ",")}
}

// Continue returns a context with a remote parent span and its state. Empty or malformed parts are ignored, as the W3C
// recommendations require. A tracestate needs a valid parent, but baggage does not.
func Continue(ctx context.Context, parent wire.Context, s State) context.Context {
	if parent.Valid() {
		state, _ := trace.ParseTraceState(s.Tracestate) // state is empty after an error
		ctx = trace.ContextWithRemoteSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{
			TraceID: trace.TraceID(parent.Trace), SpanID: trace.SpanID(parent.Span), TraceFlags: trace.TraceFlags(0).WithSampled(parent.Sampled),
			TraceState: state, Remote: true,
		}))
	}
	if bag, _ := baggage.Parse(s.Baggage); bag.Len() > 0 { // after an error, bag still has the well-formed members
		ctx = baggage.ContextWithBaggage(ctx, bag)
	}
	return ctx
}

// ContinueText is Continue for a traceparent as text.
func ContinueText(ctx context.Context, traceparent string, s State) context.Context {
	parent, _ := wire.ParseContext(traceparent) // parent is zero after an error
	return Continue(ctx, parent, s)
}
