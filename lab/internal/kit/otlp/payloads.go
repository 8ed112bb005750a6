package otlp

import (
	"slices"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"hearsay/internal/tracelabel"
)

// withoutPayloads returns the spans that the peers would have sent with payloads turned off. It
// does not change its argument, which the lab's model may still read.
func withoutPayloads(all []*tracepb.ResourceSpans) (clean []*tracepb.ResourceSpans) {
	for _, rs := range all {
		from := &tracepb.ResourceSpans{Resource: rs.Resource, SchemaUrl: rs.SchemaUrl}
		for _, ss := range rs.ScopeSpans {
			scope := &tracepb.ScopeSpans{Scope: ss.Scope, SchemaUrl: ss.SchemaUrl}
			for _, span := range ss.Spans {
				if span := withoutPayload(span); span != nil {
					scope.Spans = append(scope.Spans, span)
				}
			}
			from.ScopeSpans = append(from.ScopeSpans, scope)
		}
		clean = append(clean, from)
	}
	return clean
}

// withoutPayload returns nil for the title of a person's message, and makes the span beneath that
// the root. It decides on each span alone, because the two may arrive in different requests.
func withoutPayload(span *tracepb.Span) *tracepb.Span {
	titled := slices.ContainsFunc(span.Attributes, namesPerson)
	if !titled && !slices.ContainsFunc(span.Attributes, hasPayload) {
		return span
	}
	if titled && len(span.ParentSpanId) == 0 {
		return nil
	}
	span = proto.CloneOf(span)
	span.Attributes = slices.DeleteFunc(span.Attributes, hasPayload)
	if titled {
		span.Attributes = slices.DeleteFunc(span.Attributes, namesPerson)
		span.ParentSpanId = nil
	}
	return span
}

func hasPayload(kv *commonpb.KeyValue) bool { return kv.Key == tracelabel.PayloadKey }

func namesPerson(kv *commonpb.KeyValue) bool {
	return kv.Key == tracelabel.SenderKey && kv.Value.GetStringValue() == string(tracelabel.Person)
}
