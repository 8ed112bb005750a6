package otlp

import (
	"bufio"
	"bytes"
	"io"
	"slices"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// decodedAtOnce is how many spans are decoded together for their JSON, which takes about a megabyte.
const decodedAtOnce = 256

// Encoded is the content of a Store at one moment, by sender. It shares the store's memory.
type Encoded struct{ senders []sender }

// sender has the encoded spans of one resource.
type sender struct {
	from  *Resource
	spans [][]byte
}

// Encoded returns the spans of some traces, or of all that are kept, the oldest first.
func (s *Store) Encoded(ids ...TraceID) (e Encoded) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(ids) == 0 {
		ids = s.order
	}
	index := map[Resource]int{}
	for _, id := range ids {
		t := s.traces[id]
		if t == nil {
			continue
		}
		for _, span := range t.spans {
			i, known := index[*span.from]
			if !known {
				i = len(e.senders)
				index[*span.from] = i
				e.senders = append(e.senders, sender{from: span.from})
			}
			e.senders[i].spans = append(e.senders[i].spans, span.raw) // Those bytes never change.
		}
	}
	return e
}

// Empty reports whether there is no span.
func (e Encoded) Empty() bool { return len(e.senders) == 0 }

func (s sender) decode() *tracepb.ResourceSpans {
	scope := &tracepb.ScopeSpans{Scope: &commonpb.InstrumentationScope{Name: "hearsay"}}
	for _, raw := range s.spans {
		span := &tracepb.Span{}
		if err := proto.Unmarshal(raw, span); err != nil {
			panic("what was encoded here cannot be decoded: " + err.Error())
		}
		scope.Spans = append(scope.Spans, span)
	}
	return &tracepb.ResourceSpans{Resource: s.from.proto(), ScopeSpans: []*tracepb.ScopeSpans{scope}}
}

// WriteJSON writes the same as the function [WriteJSON], but decodes only a few spans at a time.
func (e Encoded) WriteJSON(to io.Writer) error {
	w := bufio.NewWriter(to) // Its Flush reports the first error.
	_, _ = w.WriteString(jsonHead)
	for i, s := range e.senders {
		if i > 0 {
			_ = w.WriteByte(',')
		}
		if err := s.writeJSON(w); err != nil {
			return err
		}
	}
	_, _ = w.WriteString(jsonTail + "\n")
	return w.Flush()
}

// writeJSON joins the lists of spans of several batches into the object of the first.
func (s sender) writeJSON(w *bufio.Writer) error {
	const listBegins, listEnds = `"spans":[`, "]}]}"
	first := true
	for batch := range slices.Chunk(s.spans, decodedAtOnce) {
		text, err := resourceJSON(sender{s.from, batch}.decode())
		if err != nil {
			return err
		}
		if !first {
			_, text, _ = bytes.Cut(text, []byte(listBegins))
			_ = w.WriteByte(',')
		}
		first = false
		_, _ = w.Write(bytes.TrimSuffix(text, []byte(listEnds)))
	}
	_, err := w.WriteString(listEnds)
	return err
}
