package telemetry

import (
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

// maxSideSpans is the maximum number of spans in a side trace. The next hop starts a new trace.
const maxSideSpans = 1000

// sideTrace collects hops that arrive after their message's trace has finished. In the original
// trace they would stretch the duration from milliseconds to minutes. The hops of one second share
// a trace, because a catch-up can bring thousands and Jaeger stores a limited number of traces.
type sideTrace struct {
	trace wire.TraceID
	began time.Time
	spans int
}

// hopContext returns the trace and span IDs for the span of a received message. They are the
// message's own, except that history and late duplicates each move to a side trace.
func (s *spans) hopContext(e *plumtree.Event) wire.Context {
	switch {
	case !e.Context.Valid():
	case isHistory(e):
		return s.history.add(e)
	case e.Outcome == plumtree.Duplicate && e.Delay >= lateAfter:
		return s.lateDuplicates.add(e)
	}
	return e.Context
}

// add returns the IDs of a hop's span in the side trace.
func (t *sideTrace) add(e *plumtree.Event) wire.Context {
	ids := e.Context
	if t.spans == maxSideSpans || e.Start.Sub(t.began) > time.Second {
		// Derive the new trace ID from the span ID, which is random but reproducible from the seed.
		// The first digits must differ from the message's, because Jaeger displays only those.
		*t = sideTrace{trace: ids.Trace, began: e.Start}
		copy(t.trace[:], ids.Span[:])
	}
	t.spans++
	ids.Trace = t.trace
	return ids
}
