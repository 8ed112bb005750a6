package telemetry

import (
	"math/rand/v2"
	"sync"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

const (
	// reasonHistory is the reason in the event for a message that was published before this peer started.
	reasonHistory = "history"
	// backfillPeriod is the longest time that one backfill span covers, so that a long backfill is visible while it still runs.
	backfillPeriod = 5 * time.Second
)

func isHistory(e *plumtree.Event) bool {
	return e.Kind == plumtree.Processed && e.Reason == reasonHistory
}

// backfill counts the old messages that a new peer copies from its neighbors and that get no span
// of their own. The count becomes one summary span. The event loop adds to the count, and the
// goroutine that builds spans collects it. The zero value is ready to use.
type backfill struct {
	mu      sync.Mutex
	summary backfillSummary
	due     time.Time // when the summary becomes a span; zero while it is empty
}

// backfillSummary is the content of one backfill span.
type backfillSummary struct {
	start, end time.Time
	hops       int
}

// add counts one backfilled message, and reports whether it is the first in the current summary.
func (b *backfill) add(e *plumtree.Event) (first bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	first = b.summary.hops == 0
	if first {
		b.summary.start = e.Start
		b.due = time.Now().Add(backfillPeriod)
	}
	b.summary.end = e.End
	b.summary.hops++
	return first
}

// dueAt returns when the summary should become a span. It returns the zero time if the summary is empty.
func (b *backfill) dueAt() time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.due
}

// take returns the current summary and starts a new one.
func (b *backfill) take() backfillSummary {
	b.mu.Lock()
	defer b.mu.Unlock()
	summary := b.summary
	b.summary = backfillSummary{}
	b.due = time.Time{}
	return summary
}

// backfilled records a backfill summary as a span in a new trace.
func (s *spans) backfilled(summary backfillSummary) {
	if summary.hops == 0 {
		return
	}
	ids := wire.NewContext(rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())), true)
	span := s.start(nameBackfill, tracepb.Span_SPAN_KIND_INTERNAL, ids, summary.start)
	span.int(keySummarized, summary.hops)
	span.end(summary.end)
}
