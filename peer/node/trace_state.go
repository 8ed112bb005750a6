package node

import (
	"context"
	"log/slog"
	"math/bits"
	"slices"
	"sync/atomic"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/sending"
	"hearsay/peer/internal/tracing"
)

// InTraceOf returns a context that continues the trace of a message. It has the span that published the message, and the sender's
// tracestate and baggage. Use it for the spans of the work on the message, and for what that work sends.
func InTraceOf(ctx context.Context, m *Message) context.Context {
	return tracing.Continue(ctx, publisherSpan(m), tracing.StateIn(m.Headers))
}

// traceState is the part of a node that turns a sender's tracestate and baggage into headers. Any goroutine may use it.
type traceState struct {
	sender  *sending.Sender
	log     *slog.Logger
	omitted atomic.Uint64 // how many such headers had no room in their messages
}

// add gives a post the headers for a state. A header that the sender has set remains.
func (t *traceState) add(p *Post, s tracing.State) {
	if s.Tracestate != "" {
		t.addHeader(p, Header{Key: tracing.StateHeader, Value: s.Tracestate})
	}
	if s.Baggage != "" {
		t.addHeader(p, Header{Key: tracing.BaggageHeader, Value: s.Baggage})
	}
}

// addHeader omits a header for which the message has no room: tracing must not cost a message, nor its key.
func (t *traceState) addHeader(p *Post, header Header) {
	if slices.ContainsFunc(p.Headers, func(h Header) bool { return h.Key == header.Key }) {
		return
	}
	larger := outbox.Post(*p)
	larger.Headers = append(slices.Clip(p.Headers), header)
	if t.sender.Prepare(&larger) == nil && (larger.CheckKey() == nil || p.CheckKey() != nil) {
		p.Headers = larger.Headers
		return
	}
	// The first is logged, the second, the fourth and so on, so that a sender cannot fill the log.
	if count := t.omitted.Add(1); bits.OnesCount64(count) == 1 {
		t.log.Warn("a message is sent without a part of its trace context, since it has no topic or no room for the header: give it a topic, or shorten it",
			"header", header.Key, "topic", p.Topic, "such_headers", count)
	}
}
