package telemetry

import (
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

// maxLateSpans is the maximum number of spans in one trace that collects late duplicates of
// messages. The next duplicate starts a new trace.
const maxLateSpans = 1000

// lateDuplicates assigns a separate trace to duplicates that arrive after their message's trace has finished. In the original
// trace they would stretch the duration from milliseconds to minutes. The duplicates of one second share a trace, because a
// catch-up can bring thousands and Jaeger stores a limited number of traces.
type lateDuplicates struct {
	trace wire.TraceID
	began time.Time
	spans int
}

// contextOf returns the trace and span IDs for the span of a received message. They are the
// message's own, except that a late duplicate is moved to the current trace for late duplicates.
func (l *lateDuplicates) contextOf(e *plumtree.Event) wire.Context {
	ids := e.Context
	if !isLateDuplicate(e) || !ids.Valid() {
		return ids
	}
	if l.spans == maxLateSpans || e.Start.Sub(l.began) > time.Second {
		// Derive the new trace ID from the span ID, which is random but reproducible from the seed.
		*l = lateDuplicates{trace: ids.Trace, began: e.Start}
		copy(l.trace[len(l.trace)-len(ids.Span):], ids.Span[:])
	}
	l.spans++
	ids.Trace = l.trace
	return ids
}

func isLateDuplicate(e *plumtree.Event) bool {
	return e.Outcome == plumtree.Duplicate && e.Delay >= lateAfter
}
