package telemetry

import (
	"time"

	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

// maxLateSpans is how many late duplicates share a trace. The next one begins another.
const maxLateSpans = 1000

// lateDuplicates is the trace for duplicates that come after their message's trace has finished, which they would stretch from
// milliseconds to minutes. Those of one second share a trace: a catch-up can bring thousands, and Jaeger keeps only so many traces.
type lateDuplicates struct {
	trace wire.TraceID
	began time.Time
	spans int
}

// contextOf returns the IDs for the span of a received message.
func (l *lateDuplicates) contextOf(e *plumtree.Event) wire.Context {
	ids := e.Context
	if e.Outcome != plumtree.Duplicate || e.Delay < lateAfter || !ids.Valid() {
		return ids
	}
	if l.spans == maxLateSpans || e.Start.Sub(l.began) > time.Second {
		// The span's ID is random, and the same seed gives the same one.
		*l = lateDuplicates{trace: ids.Trace, began: e.Start}
		copy(l.trace[len(l.trace)-len(ids.Span):], ids.Span[:])
	}
	l.spans++
	ids.Trace = l.trace
	return ids
}
