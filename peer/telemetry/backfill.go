package telemetry

import (
	"math/rand/v2"
	"sync"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

const (
	// reasonHistory is the reason of a hop that brings a message from before the peer's start.
	reasonHistory = "history"
	// backfillPeriod is the longest time that one backfill span covers, so that a long copy shows while it runs.
	backfillPeriod = 5 * time.Second
)

func isHistory(e *plumtree.Event) bool {
	return e.Kind == plumtree.Processed && e.Reason == reasonHistory
}

// backfill counts the hops of history that get no span of their own. The event loop adds to it, and the goroutine that makes spans
// takes the sum. The zero value is empty.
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

// add counts a hop, and reports whether it is the first of a summary.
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

// dueAt is when the summary must be taken. The zero time means never.
func (b *backfill) dueAt() time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.due
}

// take returns the summary, and begins another.
func (b *backfill) take() backfillSummary {
	b.mu.Lock()
	defer b.mu.Unlock()
	summary := b.summary
	b.summary = backfillSummary{}
	b.due = time.Time{}
	return summary
}

// backfilled makes the span of a summary, in a trace of its own.
func (s *spans) backfilled(summary backfillSummary) {
	if summary.hops == 0 {
		return
	}
	ids := wire.NewContext(rand.New(rand.NewPCG(rand.Uint64(), rand.Uint64())), true)
	span := s.start(nameBackfill, tracepb.Span_SPAN_KIND_INTERNAL, ids, summary.start)
	span.int(keySummarized, summary.hops)
	span.end(summary.end)
}
