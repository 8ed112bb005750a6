// Package otlp makes a file of a simulated run that opens in Jaeger like a real one: the spans that real peers
// send of the same events, by the same code, as OTLP's JSON. Jaeger's page takes it by "Upload JSON", and the
// collector by its file receiver.
//
// A span says what a peer's own clock said, in virtual time, which begins in the year 2001. Every fault is a
// span of its own, of the service "lab", and each healing links to the fault that caused it.
package otlp

import (
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
	"hearsay/lab/internal/kit/otlp"
	"hearsay/lab/internal/sim"
	"hearsay/peer/telemetry"
)

// MaxSpans is how many spans a Trace holds: what a browser can show. Of more the older half is forgotten, and counted, so a
// long run leaves at least LeastSpans.
const (
	MaxSpans   = 50_000
	LeastSpans = MaxSpans / 2
)

// Trace is a sim.Watcher that keeps spans. The world's Config must say Sampled.
type Trace struct {
	most      int
	of        map[*sim.Host]*run // each host's present run
	runs      []*run             // all, in the order of their first spans
	spans     int                // that runs hold
	older     []*tracepb.ResourceSpans
	olderN    int // spans in older
	forgotten int

	faults  []*fault
	healing map[wire.SpanID]*fault // behind heal spans
	ids     *rand.Rand             // of faults' spans; the world's own chance is not touched
}

type run struct {
	*telemetry.Recorder
	id       wire.ID
	resource *resourcepb.Resource
}

// New returns a Trace that has seen nothing yet. The same seed gives the same ids to faults.
func New(seed uint64) *Trace {
	return &Trace{
		most: MaxSpans, of: map[*sim.Host]*run{}, healing: map[wire.SpanID]*fault{},
		ids: rand.New(rand.NewPCG(seed, binary.BigEndian.Uint64([]byte("spansids")))),
	}
}

func (t *Trace) Observe(w *sim.World, h *sim.Host, o *sim.Observation) {
	if o.Fault != "" {
		t.fault(w.Time(), h, o.Fault)
		return
	}
	if o.Overlay == nil && o.Broadcast == nil && (o.Announced == nil || !o.Announced.Context.Sampled) {
		return
	}
	r := t.run(h)
	before := r.Len()
	switch {
	case o.Overlay != nil:
		t.explain(w.Time(), o.Overlay)
		r.Overlay(o.Overlay)
	case o.Broadcast != nil:
		r.Broadcast(o.Broadcast)
	default:
		r.Announced(o.Announced)
	}
	if t.spans += r.Len() - before; t.spans < t.most/2 {
		return
	}
	t.forgotten += t.olderN
	t.older, t.olderN, t.spans = t.newer(), t.spans, 0
	for _, r := range t.runs {
		r.Forget()
	}
}

// run is the host's present run. Its service has the host's name, by which alone Jaeger colours and groups; "ip" says that
// all peers have one clock, or Jaeger would shift spans to make up for the time that a message was under way.
func (t *Trace) run(h *sim.Host) *run {
	r := t.of[h]
	if r == nil || r.id != h.ID() {
		name := telemetry.Instance(h.Name, h.ID())
		r = &run{
			telemetry.NewRecorder(telemetry.Resource{ID: h.ID(), Name: h.Name, Version: "sim"}), h.ID(),
			&resourcepb.Resource{Attributes: attributes("service.name", h.Name, "service.instance.id", name, "hearsay.name", h.Name, "hearsay.service", "peer", "hearsay.id", string(h.ID()), "ip", "simulated")},
		}
		t.of[h] = r
		t.runs = append(t.runs, r)
	}
	return r
}

// newer are the spans that runs hold.
func (t *Trace) newer() (all []*tracepb.ResourceSpans) {
	for _, r := range t.runs {
		if r.Len() > 0 {
			s := r.Spans()
			s.Resource = r.resource
			all = append(all, s)
		}
	}
	return all
}

// Len is how many spans there are.
func (t *Trace) Len() int { return t.olderN + t.spans + len(t.faults) }

// Forgotten is how many spans there was no room for.
func (t *Trace) Forgotten() int { return t.forgotten }

// explain remembers which fault is behind a healing.
func (t *Trace) explain(now time.Time, e *overlay.Event) {
	if e.Kind != overlay.Healed || !e.Context.Sampled {
		return
	}
	if f := t.cause(now.Add(e.Start.Sub(e.End)), e.Peer); f != nil && len(t.healing) < t.most {
		t.healing[e.Context.Span] = f
	}
}

// causeOf is the fault behind a heal span, or nil. A heal's second span is beneath its first, and has the same cause.
func (t *Trace) causeOf(s *tracepb.Span) *fault {
	if s.Name == "heal" && len(s.ParentSpanId) > 0 {
		return t.healing[wire.SpanID(s.ParentSpanId)]
	}
	return t.healing[wire.SpanID(s.SpanId)]
}

// Write writes the trace as one line of OTLP's JSON: the peers' spans, then those of the faults.
func (t *Trace) Write(w io.Writer) error {
	all := append(t.older, t.newer()...)
	end := uint64(0)
	for _, r := range all {
		for _, s := range r.ScopeSpans[0].Spans {
			end = max(end, s.EndTimeUnixNano)
			if f := t.causeOf(s); f != nil {
				s.Links = append(s.Links, &tracepb.Span_Link{TraceId: f.TraceId, SpanId: f.SpanId, Flags: 1, Attributes: attributes("hearsay.reason", "fault")})
			}
		}
	}
	lab := &tracepb.ScopeSpans{Scope: &commonpb.InstrumentationScope{Name: "hearsay/lab/internal/sim"}}
	for _, f := range t.faults {
		if f.EndTimeUnixNano == 0 { // it goes on
			f.EndTimeUnixNano = max(end, f.StartTimeUnixNano+1)
		}
		lab.Spans = append(lab.Spans, f.Span)
	}
	if t.forgotten > 0 {
		lab.Spans = append(lab.Spans, t.span("older spans are not in this file", time.Unix(0, int64(end)), "hearsay.reason",
			fmt.Sprintf("%d spans before these were forgotten: a file holds the newest %d to %d", t.forgotten, t.most/2, t.most)))
	}
	if len(lab.Spans) > 0 {
		all = append(all, &tracepb.ResourceSpans{Resource: &resourcepb.Resource{Attributes: attributes("service.name", "lab", "service.instance.id", "lab-sim")}, ScopeSpans: []*tracepb.ScopeSpans{lab}})
	}
	return otlp.WriteJSON(w, all)
}

func attributes(pairs ...string) (list []*commonpb.KeyValue) {
	for i := 0; i < len(pairs); i += 2 {
		list = append(list, otlp.String(pairs[i], pairs[i+1]))
	}
	return list
}
