package simfleet

import (
	"sync"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/plumtree"
	"hearsay/lab/internal/sim"
	"hearsay/peer/telemetry"
)

// spans makes the spans that real peers would send, and tells of them as they come.
type spans struct {
	tell func(*tracepb.ResourceSpans) // nil: they are not wanted
	list []*recorder                  // those with news; under the fleet's mu

	// These fields are under the fleet's mu too.
	payloads  bool             // spans have the start of a payload
	labelling *place           // the peer whose publish spans wait for their label, or nil
	held      []plumtree.Event // the events of those spans

	telling sync.Mutex // taken before mu
	mu      sync.Mutex
	made    []*tracepb.ResourceSpans
}

type recorder struct {
	*telemetry.Recorder
	news bool // since the last collect
}

func (s *spans) observe(p *place, o *sim.Observation) {
	if s.tell == nil || o.Overlay == nil && o.Broadcast == nil && (o.Announced == nil || !o.Announced.Context.Sampled) {
		return
	}
	if s.holds(p, o.Broadcast) {
		return
	}
	r := s.recorderOf(p)
	switch {
	case o.Overlay != nil:
		r.Overlay(o.Overlay)
	case o.Broadcast != nil:
		r.Broadcast(o.Broadcast)
	default:
		r.Announced(o.Announced)
	}
}

// recorderOf returns the recorder of a peer that is about to make a span.
func (s *spans) recorderOf(p *place) *recorder {
	if p.spans == nil {
		p.spans = &recorder{Recorder: telemetry.NewRecorder(telemetry.Resource{ID: p.host.ID(), Name: p.host.Name, Version: "sim"})}
		if s.payloads {
			p.spans.TracePayloads()
		}
	}
	r := p.spans
	if !r.news {
		r.news = true
		s.list = append(s.list, r)
	}
	return r
}

// collect takes what was made since the last time. The caller holds the fleet's mu.
func (s *spans) collect() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.list {
		r.news = false
		if made := r.Spans(); len(made.ScopeSpans[0].Spans) > 0 {
			s.made = append(s.made, made)
		}
		r.Forget()
	}
	s.list = s.list[:0]
}

func (s *spans) flush() {
	if s.tell == nil {
		return
	}
	s.telling.Lock()
	defer s.telling.Unlock()
	s.mu.Lock()
	made := s.made
	s.made = nil
	s.mu.Unlock()
	for _, rs := range made {
		s.tell(rs)
	}
}
