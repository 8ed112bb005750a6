package broadcast

import (
	"encoding/binary"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
)

// This file creates OpenTelemetry spans for Maelstrom nodes. They have the same names and attributes as the spans of a
// hearsay peer, so the same trace queries work for both.

const (
	outcomeDelivered = "delivered"
	outcomeDuplicate = "duplicate"
)

// Spans returns the spans created since the last call.
func (w *Workload) Spans() []*tracepb.ResourceSpans {
	spans := w.spans
	w.spans = nil
	for _, n := range w.h.Nodes {
		w.holders.Of(n).spans = nil
	}
	return spans
}

// SpanCount is how many spans were made so far.
func (w *Workload) SpanCount() uint64 { return w.lastSpan }

func (w *Workload) publishSpan(n *history.Node, v *value) uint64 {
	return w.addSpan(n, v, w.c.Now(), &tracepb.Span{Name: "publish mesh", Kind: tracepb.Span_SPAN_KIND_PRODUCER})
}

// hopSpan adds the span for one hop of a value. It starts when the sender got the value, like a bar in the page's waterfall.
// A duplicate's span starts when the duplicate was sent.
func (w *Workload) hopSpan(to *history.Node, m hop, x cargo, outcome string) uint64 {
	start := x.since
	if outcome == outcomeDuplicate {
		start = m.sent
	}
	return w.addSpan(to, w.values[x.index], start, processSpan(x.span,
		textAttr("hearsay.outcome", outcome),
		textAttr("hearsay.peer.id", m.from.ID),
		textAttr("hearsay.peer.name", m.from.Name),
		textAttr("hearsay.type", m.kind),
		intAttr("hearsay.hop", int(x.hops)+1),
	))
}

// readSpan adds the span for a delivery that the lab saw only in a read, not in a message.
func (w *Workload) readSpan(n *history.Node, v *value) uint64 {
	return w.addSpan(n, v, w.c.Now(), processSpan(v.root, textAttr("hearsay.outcome", outcomeDelivered), textAttr("hearsay.reason", protocol.TypeRead)))
}

func processSpan(parent uint64, attrs ...*commonpb.KeyValue) *tracepb.Span {
	return &tracepb.Span{Name: "process mesh", Kind: tracepb.Span_SPAN_KIND_CONSUMER, ParentSpanId: spanID(parent), Attributes: attrs}
}

// addSpan completes a span that ends now, and returns its ID.
func (w *Workload) addSpan(n *history.Node, v *value, start time.Time, s *tracepb.Span) uint64 {
	w.lastSpan++
	s.TraceId = v.trace[:]
	s.SpanId = spanID(w.lastSpan)
	s.StartTimeUnixNano = uint64(start.UnixNano())
	s.EndTimeUnixNano = max(uint64(w.c.Now().UnixNano()), s.StartTimeUnixNano+1) // Jaeger warns of a span without a duration
	s.Attributes = append(s.Attributes, textAttr("messaging.message.id", v.message.ID), intAttr("hearsay.value", v.number()))
	if w.holders.Of(n).spans == nil {
		w.holders.Of(n).spans = &tracepb.ScopeSpans{}
		resource := &resourcepb.Resource{Attributes: []*commonpb.KeyValue{
			textAttr("service.name", n.Name), textAttr("service.instance.id", n.Name), textAttr("hearsay.id", n.ID),
		}}
		w.spans = append(w.spans, &tracepb.ResourceSpans{Resource: resource, ScopeSpans: []*tracepb.ScopeSpans{w.holders.Of(n).spans}})
	}
	w.holders.Of(n).spans.Spans = append(w.holders.Of(n).spans.Spans, s)
	return w.lastSpan
}

func spanID(id uint64) []byte { return binary.BigEndian.AppendUint64(nil, id) }

func textAttr(key, text string) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_StringValue{StringValue: text}}}
}

func intAttr(key string, number int) *commonpb.KeyValue {
	return &commonpb.KeyValue{Key: key, Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_IntValue{IntValue: int64(number)}}}
}
