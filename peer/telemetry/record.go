package telemetry

import (
	"go.opentelemetry.io/otel/sdk/resource"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/plumtree"
)

// Recorder makes the spans of one peer where there is no collector and no event loop: in simulators and
// tests. It keeps them in memory, all on the caller's goroutine. Whoever calls it decides when there are
// enough; Len says how many there are.
type Recorder struct {
	spans    spans
	batch    *batch
	envelope *tracepb.ResourceSpans
}

// NewRecorder returns one for the peer r. Its spans tell nothing of this process or machine.
func NewRecorder(r Resource) *Recorder {
	res := resource.NewWithAttributes(schema,
		semconv.ServiceName("peer"),
		semconv.ServiceInstanceID(Instance(r.Name, r.ID)),
		semconv.ServiceVersion(r.Version),
		keyID.String(string(r.ID)),
	)
	b := newBatch(batchSettings{}, nil)
	return &Recorder{batch: b, spans: spans{batch: b, messages: b, publishers: &publishers{}}, envelope: newEnvelope(res, r.Version)}
}

// Overlay takes what the overlay tells.
func (r *Recorder) Overlay(e *overlay.Event) { r.spans.overlay(e) }

// Broadcast takes what the broadcast tells.
func (r *Recorder) Broadcast(e *plumtree.Event) { r.spans.broadcast(e) }

// Announced takes an announcement that was sent.
func (r *Recorder) Announced(e *mesh.Announced) { r.spans.announced(e) }

// Forget drops all spans so far, for whoever has what they need of them. Who is at the end of a connection is
// not forgotten.
func (r *Recorder) Forget() { r.batch.buf, r.batch.n = nil, 0 }

// Len is how many spans there are.
func (r *Recorder) Len() int { return r.batch.n }

// Spans are all so far, in the order in which they ended.
func (r *Recorder) Spans() *tracepb.ResourceSpans {
	known := &tracepb.ScopeSpans{}
	if err := proto.Unmarshal(r.batch.buf, known); err != nil {
		panic("our own encoding is wrong: " + err.Error())
	}
	of := r.envelope
	known.Scope, known.SchemaUrl = of.ScopeSpans[0].Scope, of.ScopeSpans[0].SchemaUrl
	return &tracepb.ResourceSpans{Resource: of.Resource, ScopeSpans: []*tracepb.ScopeSpans{known}, SchemaUrl: of.SchemaUrl}
}

// OmitRoutineDials gives no span to a handshake that changes nothing, as PEER_TRACE_DIALS=changes does.
func (r *Recorder) OmitRoutineDials() { r.spans.routine = &routineDials{} }
