package telemetry

import (
	"go.opentelemetry.io/otel/attribute"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
	"hearsay/internal/tracelabel"
)

// Jaeger titles a trace by its root span, and the name of the publish span is the same for all
// messages. So a message from a person or from the lab gets one more span above that.

const (
	keySentBy  = attribute.Key(tracelabel.SenderKey)
	keyPayload = attribute.Key(tracelabel.PayloadKey)
)

// Label records who has sent a message that is about to be published, for its trace's title.
func (t *Telemetry) Label(m tracelabel.Message) {
	if t != nil && t.traces {
		t.publishers.label(m)
	}
}

// Label records who has sent a message, for its trace's title. Call it before Broadcast.
func (r *Recorder) Label(m tracelabel.Message) { r.spans.publishers.label(m) }

// TracePayloads has the effect of PEER_TRACE_PAYLOADS=true on the spans that follow.
func (r *Recorder) TracePayloads() { r.spans.payloads = true }

// titled records the span above the publish span of e, and returns its context. The context is
// zero if the message gets no title. One in a caller's trace gets none, since it is not the root.
func (s *spans) titled(e *plumtree.Event, sender tracelabel.Sender) wire.Context {
	showsPayload := sender == tracelabel.Person
	if sender == "" || e.Parent.Valid() || showsPayload && !s.payloads {
		return wire.Context{}
	}
	if s.messages == nil || !e.Context.Sampled || !e.Context.Valid() {
		return wire.Context{}
	}
	ids := e.Context
	ids.Span = secondSpanID(ids.Span)
	name := sender.Title(e.Payload[:], e.Size-e.HeadSize)
	span := s.messages.span(name, tracepb.Span_SPAN_KIND_INTERNAL, ids, e.Start)
	span.string(keySentBy, string(sender))
	span.string(semconv.MessagingMessageIDKey, wire.MessageID(e.Origin, e.Seq))
	span.end(e.End)
	return ids
}

// addPayload tags the span of a publication or a hop, if the operator has turned that on. Each hop
// has the tag, because Jaeger searches only the spans of the one service that a user chooses.
func (s *spans) addPayload(span *span, e *plumtree.Event) {
	if s.payloads {
		span.string(keyPayload, tracelabel.Excerpt(e.Payload[:], e.Size-e.HeadSize))
	}
}
