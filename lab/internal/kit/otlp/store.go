package otlp

import (
	"slices"
	"sync"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// The bounds of a Store. When one of the first two is reached, the trace that began longest ago is forgotten.
const (
	// MaxBytes is what spans take, encoded: about a hundred thousand of them.
	MaxBytes = 64 << 20
	// MaxTraces is how many traces are kept.
	MaxTraces = 1 << 15
	// MaxTraceSpans bounds one trace: a message among five hundred peers, with duplicates. Further spans are rejected.
	MaxTraceSpans = 2048
	// spanCost is what a span takes beside its bytes.
	spanCost = 80
)

type (
	TraceID [16]byte
	SpanID  [8]byte
)

// Store keeps recent traces as they were encoded, which takes a tenth of the memory.
type Store struct {
	mu        sync.Mutex
	traces    map[TraceID]*trace
	order     []TraceID // by their first span
	bytes     int
	forgotten uint64
	limits    limits
}

type trace struct {
	spans []stored
	bytes int
}

type stored struct {
	id   SpanID
	from *Resource
	raw  []byte
}

// limits are the bounds, which tests make smaller.
type limits struct{ bytes, traces, spans int }

func NewStore() *Store {
	return &Store{traces: map[TraceID]*trace{}, limits: limits{MaxBytes, MaxTraces, MaxTraceSpans}}
}

// Add keeps spans. It returns how many it did not take, since their ids are malformed or their trace is full.
func (s *Store) Add(from *Resource, spans []*tracepb.Span) (rejected int) {
	for _, span := range spans {
		raw, err := proto.Marshal(span) // outside the lock: it takes longest
		if err != nil || !wellFormed(span) {
			rejected++
			continue
		}
		s.mu.Lock()
		if !s.add(TraceID(span.TraceId), stored{SpanID(span.SpanId), from, raw}) {
			rejected++
		}
		s.mu.Unlock()
	}
	return rejected
}

func wellFormed(s *tracepb.Span) bool {
	return len(s.TraceId) == len(TraceID{}) && len(s.SpanId) == len(SpanID{}) &&
		TraceID(s.TraceId) != (TraceID{}) && SpanID(s.SpanId) != (SpanID{})
}

// add reports whether there was room in the span's trace.
func (s *Store) add(id TraceID, span stored) bool {
	t := s.traces[id]
	if t == nil {
		t = &trace{}
		s.traces[id] = t
		s.order = append(s.order, id)
	}
	for i := range t.spans {
		if t.spans[i].id == span.id {
			return true // its exporter tried again after an answer that was lost
		}
	}
	if len(t.spans) >= s.limits.spans {
		return false
	}
	t.spans = append(t.spans, span)
	cost := len(span.raw) + spanCost
	t.bytes += cost
	s.bytes += cost
	for len(s.traces) > 1 && (s.bytes > s.limits.bytes || len(s.traces) > s.limits.traces) {
		s.forget()
	}
	return true
}

// forget drops the oldest trace. Its name takes room until order grows the next time.
func (s *Store) forget() {
	id := s.order[0]
	s.order = s.order[1:]
	s.bytes -= s.traces[id].bytes
	delete(s.traces, id)
	s.forgotten++
}

// IDs returns the IDs of all traces that are kept, the oldest first.
func (s *Store) IDs() []TraceID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.order)
}

// Spans are those of some traces, or of all that are kept, the oldest first, by sender.
func (s *Store) Spans(ids ...TraceID) (list []*tracepb.ResourceSpans) {
	for _, sender := range s.Encoded(ids...).senders {
		list = append(list, sender.decode())
	}
	return list
}

// Forgotten is how many traces made room for those after them.
func (s *Store) Forgotten() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.forgotten
}
