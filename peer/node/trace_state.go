package node

import (
	"context"
	"log/slog"
	"math/bits"
	"slices"
	"sync/atomic"

	"hearsay/internal/core/send/outbox"
	"hearsay/peer/internal/format/tracing"
	"hearsay/peer/internal/shell/sending"
)

// InTraceOf returns a context that continues the trace of m. The context carries the span of m.Traceparent, and the sender's
// tracestate and baggage. Use it as the parent of spans that process m, and to send the messages that result from m.
func InTraceOf(ctx context.Context, m *Message) context.Context {
	return tracing.Continue(ctx, publisherSpan(m), tracing.StateIn(m.Headers))
}

// traceState adds a sender's tracestate and baggage to messages as headers. It is safe for concurrent use.
type traceState struct {
	sender  *sending.Sender
	log     *slog.Logger
	omitted atomic.Uint64 // the number of headers that did not fit into their messages
}

// add adds the tracestate and baggage in s to p as headers. It does not replace a header that the sender has set.
func (t *traceState) add(p *Post, s tracing.State) {
	if s.Tracestate != "" {
		t.addHeader(p, Header{Key: tracing.StateHeader, Value: s.Tracestate})
	}
	if s.Baggage != "" {
		t.addHeader(p, Header{Key: tracing.BaggageHeader, Value: s.Baggage})
	}
}

// addHeader adds header to p if it fits. Tracing must never cause a message to be rejected or to lose its idempotency key.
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
	// Log only the 1st, 2nd, 4th, 8th and so on, so that a sender cannot flood the log.
	if count := t.omitted.Add(1); bits.OnesCount64(count) == 1 {
		t.log.Warn("a message is sent without a part of its trace context, since it has no topic or no room for the header: give it a topic, or shorten it",
			"header", header.Key, "topic", p.Topic, "such_headers", count)
	}
}
