package tracepage

import (
	"cmp"
	"encoding/hex"
	"strconv"
	"strings"

	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/kit/otlp"
)

// trace is a trace as Jaeger's page reads it. Its times are in microseconds. Jaeger's own converter is not importable.
type trace struct {
	TraceID   string             `json:"traceID"`
	Spans     []span             `json:"spans"`
	Processes map[string]process `json:"processes"`
}

type process struct {
	ServiceName string `json:"serviceName"`
	Tags        []tag  `json:"tags"`
}

type span struct {
	TraceID       string      `json:"traceID"`
	SpanID        string      `json:"spanID"`
	OperationName string      `json:"operationName"`
	References    []reference `json:"references"`
	StartTime     uint64      `json:"startTime"`
	Duration      uint64      `json:"duration"`
	Tags          []tag       `json:"tags"`
	Logs          []event     `json:"logs"`
	ProcessID     string      `json:"processID"`
}

type reference struct {
	Type    string `json:"refType"`
	TraceID string `json:"traceID"`
	SpanID  string `json:"spanID"`
}

type event struct {
	Timestamp uint64 `json:"timestamp"`
	Fields    []tag  `json:"fields"`
}

const nanosPerMicro = 1000

func convert(id otlp.TraceID, all []*tracepb.ResourceSpans) trace {
	t := trace{TraceID: id.String(), Processes: map[string]process{}}
	for i, from := range all {
		processID := "p" + strconv.Itoa(i+1)
		t.Processes[processID] = processOf(from.Resource)
		for _, scope := range from.ScopeSpans {
			for _, s := range scope.Spans {
				t.Spans = append(t.Spans, spanOf(s, processID))
			}
		}
	}
	return t
}

// processOf makes each peer a service of its own, as otel-collector.yaml does, because Jaeger colors spans by service.
// Other services keep their names.
func processOf(r *resourcepb.Resource) process {
	p := process{Tags: []tag{}}
	text := map[string]string{}
	for _, kv := range r.GetAttributes() {
		text[kv.Key] = kv.Value.GetStringValue()
		if kv.Key != "service.name" {
			p.Tags = append(p.Tags, tagOf(kv))
		}
	}
	p.ServiceName = cmp.Or(text["service.name"], "unknown_service")
	if id := wire.ID(text["hearsay.id"]); id != "" {
		p.Tags = append(p.Tags, textTag("hearsay.service", p.ServiceName))
		// A peer's instance ID is its name, followed by the start of its ID.
		name := strings.TrimSuffix(text["service.instance.id"], "-"+id.Short())
		p.ServiceName = cmp.Or(text["hearsay.name"], name, id.Short())
	}
	return p
}

func spanOf(s *tracepb.Span, processID string) span {
	out := span{
		TraceID:       hex.EncodeToString(s.TraceId),
		SpanID:        hex.EncodeToString(s.SpanId),
		OperationName: s.Name,
		References:    []reference{},
		StartTime:     s.StartTimeUnixNano / nanosPerMicro,
		Duration:      (max(s.EndTimeUnixNano, s.StartTimeUnixNano) - s.StartTimeUnixNano) / nanosPerMicro,
		Tags:          append(tagsOf(s.Attributes), kindAndStatus(s)...),
		Logs:          []event{},
		ProcessID:     processID,
	}
	// The page takes the first reference for the parent.
	if len(s.ParentSpanId) > 0 {
		out.References = append(out.References, reference{"CHILD_OF", out.TraceID, hex.EncodeToString(s.ParentSpanId)})
	}
	for _, link := range s.Links {
		out.References = append(out.References, reference{"FOLLOWS_FROM", hex.EncodeToString(link.TraceId), hex.EncodeToString(link.SpanId)})
	}
	for _, e := range s.Events {
		fields := append([]tag{textTag("event", e.Name)}, tagsOf(e.Attributes)...)
		out.Logs = append(out.Logs, event{e.TimeUnixNano / nanosPerMicro, fields})
	}
	return out
}

// kindAndStatus returns the tags that stand for a span's kind and status in Jaeger.
func kindAndStatus(s *tracepb.Span) (tags []tag) {
	if s.Kind != tracepb.Span_SPAN_KIND_UNSPECIFIED {
		tags = append(tags, textTag("span.kind", strings.ToLower(strings.TrimPrefix(s.Kind.String(), "SPAN_KIND_"))))
	}
	switch s.Status.GetCode() {
	case tracepb.Status_STATUS_CODE_OK:
		tags = append(tags, textTag("otel.status_code", "OK"))
	case tracepb.Status_STATUS_CODE_ERROR:
		tags = append(tags, textTag("otel.status_code", "ERROR"), boolTag("error", true))
	}
	if message := s.Status.GetMessage(); message != "" {
		tags = append(tags, textTag("otel.status_description", message))
	}
	return tags
}
