package simfleet

import (
	"hearsay/internal/core/plumtree"
	"hearsay/internal/tracelabel"
)

// TracePayloads gives the spans the titles and tags that PEER_TRACE_PAYLOADS gives those of real
// peers. Call it before the first peer starts.
func (f *Fleet) TracePayloads() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.spans.payloads = true
}

// awaitLabel holds back the publish spans of a peer until label is called. The simulator reports
// such a span before it returns the number by which a label identifies the message.
func (s *spans) awaitLabel(p *place) { s.labelling = p }

// holds reports whether it has held back the span of e.
func (s *spans) holds(p *place, e *plumtree.Event) bool {
	if p != s.labelling || e == nil || e.Kind != plumtree.Published {
		return false
	}
	s.held = append(s.held, *e)
	return true
}

// label tells a peer's recorder who has sent a message, and makes the spans that were held back.
func (s *spans) label(p *place, m tracelabel.Message) {
	s.labelling = nil
	if s.tell == nil {
		return
	}
	r := s.recorderOf(p)
	r.Label(m)
	for i := range s.held {
		r.Broadcast(&s.held[i])
	}
	s.held = nil
}
