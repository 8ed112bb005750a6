package telemetry

import (
	"bytes"
	"testing"
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

func TestALateDuplicateLeavesAFinishedTraceAlone(t *testing.T) {
	published := someContext(1)
	r := NewRecorder(Resource{ID: theirID, Name: "ann"})
	copies := []struct {
		outcome plumtree.Outcome
		delay   time.Duration
		trace   string
	}{
		{plumtree.Duplicate, 9 * time.Millisecond, "the message's"},
		{plumtree.Delivered, 3 * time.Minute, "the message's"},
		{plumtree.Duplicate, 3 * time.Minute, "a second"},
		{plumtree.Duplicate, 3*time.Minute + time.Second/2, "a second"},
		{plumtree.Duplicate, 4 * time.Minute, "a third"},
	}
	for i, c := range copies {
		arrived := t0.Add(c.delay)
		r.Broadcast(&plumtree.Event{
			Kind: plumtree.Processed, Outcome: c.outcome, Delay: c.delay, Start: arrived, End: arrived, Origin: origin, Seq: 1,
			Context: wire.Context{Trace: published.Trace, Span: wire.SpanID{9, byte(i)}, Sampled: true}, Parent: published, Link: published,
		})
	}
	spans := r.Spans().ScopeSpans[0].Spans
	if len(spans) != len(copies) {
		t.Fatalf("there are %d spans", len(spans))
	}
	names := map[string]string{string(published.Trace[:]): "the message's"}
	traces := map[string]bool{"the message's": true}
	for i, span := range spans {
		want := copies[i].trace
		if _, known := names[string(span.TraceId)]; !known && !traces[want] {
			names[string(span.TraceId)] = want
			traces[want] = true
		}
		hasParent := len(span.ParentSpanId) > 0
		if got := names[string(span.TraceId)]; got != want || hasParent != (want == "the message's") {
			t.Errorf("copy %d is in %q trace, want %q; it has a parent: %v", i, got, want, hasParent)
		}
		if len(span.Links) != 1 || !bytes.Equal(span.Links[0].TraceId, published.Trace[:]) {
			t.Errorf("copy %d links to %v", i, span.Links)
		}
	}
}
