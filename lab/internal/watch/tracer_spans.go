package watch

import (
	"encoding/binary"
	"slices"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/quantity"
)

// labService is the service of a fault's own span, and of steps that no single peer performed.
const labService = "lab"

// faultSpan is a span of a fault's trace, and the service that it belongs to. Jaeger gives each service its own color.
type faultSpan struct {
	*tracepb.Span
	service string
}

// traceWriter turns the steps of one fault, or of the mesh's formation, into spans.
type traceWriter struct {
	roster  *roster
	ref     SpanRef     // the root span
	began   time.Time   // when the root span begins
	spans   []faultSpan // the root span comes first
	omitted int         // the number of steps that have no span
}

// traceOf returns the title's span, the fault's span, and one span for each step of the recovery.
func (tr *faultTracer) traceOf(f *Fault, result Aftermath) []faultSpan {
	root := tr.rootSpan(f, result)
	steps, omitted := tr.steps(f)
	w := traceWriter{roster: tr.roster, ref: f.span, began: f.at, omitted: omitted}
	spans := w.write(root, steps)
	return slices.Insert(spans, 0, faultSpan{addTitle(root, f), labService})
}

// addTitle gives the fault's span a parent of the same length, and returns that. Jaeger names a trace after its topmost span.
func addTitle(fault *tracepb.Span, f *Fault) *tracepb.Span {
	ref := f.span
	binary.BigEndian.PutUint64(ref.Span[:], binary.BigEndian.Uint64(ref.Span[:])-1) // The steps count upward.
	title := labSpan(ref, f.Title, f.at, unixNano(fault.EndTimeUnixNano))
	fault.ParentSpanId = title.SpanId
	return title
}

// write returns root, followed by the spans of the steps.
func (w *traceWriter) write(root *tracepb.Span, steps []step) []faultSpan {
	w.spans = []faultSpan{{root, labService}}
	w.addChildren(root, steps)
	if w.omitted > 0 {
		root.Attributes = append(root.Attributes, textAttr("hearsay.omitted", itoa(w.omitted)))
	}
	return w.spans
}

func (tr *faultTracer) rootSpan(f *Fault, result Aftermath) *tracepb.Span {
	root := labSpan(f.span, "fault "+string(f.Kind), f.at, f.at)
	root.Attributes = textAttrs("hearsay.fault", string(f.Kind), "hearsay.what", f.What, "hearsay.peers", quantity.List(f.Peers))
	if f.Observed {
		root.Attributes = append(root.Attributes, textAttr("hearsay.observed", "true"))
	}
	if f.estimated() {
		root.Attributes = append(root.Attributes, textAttr("hearsay.estimated", "true"))
	}
	if !tr.env.foreign {
		root.Attributes = append(root.Attributes, textAttrs("hearsay.explanation", result.String())...)
	}
	if result.Waited > 0 && !result.Recovered() {
		root.Status = &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR, Message: result.verdict()}
	}
	return root
}

// addChildren adds the spans of steps beneath parent, and extends parent to the end of the last.
//
// Jaeger sorts siblings by their start, which it rounds to microseconds. So a step that would begin together with the previous
// one begins a microsecond later, which keeps the steps in their order.
func (w *traceWriter) addChildren(parent *tracepb.Span, steps []step) {
	earliest := unixNano(parent.StartTimeUnixNano)
	for i := range steps {
		s := &steps[i]
		start := later(earliest, s.start)
		earliest = start.Add(time.Microsecond)
		span := w.span(s, start)
		span.ParentSpanId = parent.SpanId
		if len(w.spans) > maxSteps && s.kind != stepRoot && s.kind != stepWhole {
			w.omitted += 1 + len(s.dials)
		} else {
			w.spans = append(w.spans, faultSpan{span, w.service(s)})
			w.addChildren(span, s.dials)
		}
		parent.EndTimeUnixNano = max(parent.EndTimeUnixNano, span.EndTimeUnixNano)
	}
}

// span returns the step as the next span of the trace.
func (w *traceWriter) span(s *step, start time.Time) *tracepb.Span {
	ref := w.ref
	binary.BigEndian.PutUint64(ref.Span[:], binary.BigEndian.Uint64(ref.Span[:])+uint64(len(w.spans)))
	span := labSpan(ref, s.name, start, s.end)
	span.Attributes = textAttrs("hearsay.step", s.kind, "hearsay.peers", quantity.List(s.peers), attrOutcome, s.outcome, attrReason, s.reason)
	if s.kind == stepNoticed {
		noticed := &commonpb.AnyValue_DoubleValue{DoubleValue: sinceMS(w.began, s.noticedAt)}
		span.Attributes = append(span.Attributes, &commonpb.KeyValue{Key: "hearsay.noticed_ms", Value: &commonpb.AnyValue{Value: noticed}})
	}
	for _, t := range s.ticks {
		span.Events = append(span.Events, &tracepb.Span_Event{Name: t.name, TimeUnixNano: uint64(t.at.UnixNano())})
	}
	if source := s.source; source != (SpanRef{}) {
		span.Links = []*tracepb.Span_Link{{TraceId: source.Trace[:], SpanId: source.Span[:]}}
	}
	return span
}

// service returns the name under which a collector files the spans of the peer that performed s.
func (w *traceWriter) service(s *step) string {
	if w.roster.known(s.actor) == nil {
		return labService
	}
	return w.roster.name(s.actor)
}

// resourceSpans files spans under a service. The resource has no peer ID, so neither a collector nor the Model takes them for a
// peer's own spans.
func resourceSpans(service string, spans []*tracepb.Span) *tracepb.ResourceSpans {
	resource := &resourcepb.Resource{Attributes: textAttrs("service.name", service, "service.instance.id", service)}
	return &tracepb.ResourceSpans{Resource: resource, ScopeSpans: []*tracepb.ScopeSpans{{Spans: spans}}}
}

func labSpan(ref SpanRef, name string, start, end time.Time) *tracepb.Span {
	end = later(end, start.Add(time.Microsecond)) // Jaeger shows whole microseconds, and warns about spans of zero length.
	return &tracepb.Span{
		TraceId: ref.Trace[:], SpanId: ref.Span[:], Name: name, Kind: tracepb.Span_SPAN_KIND_INTERNAL,
		StartTimeUnixNano: uint64(start.UnixNano()), EndTimeUnixNano: uint64(end.UnixNano()),
	}
}

// textAttrs builds attributes from alternating keys and values. It omits empty values.
func textAttrs(pairs ...string) (list attrs) {
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			list = append(list, textAttr(pair[0], pair[1]))
		}
	}
	return list
}
