package telemetry

import (
	"context"
	"slices"
	"sync"
	"time"

	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/tracing"
)

// exemplarEvery is the minimum interval between exemplars in one histogram bucket. Each exemplar allocates memory, and a scrape
// shows only one for each bucket.
const exemplarEvery = time.Second

// inSpan returns a context that carries span. If the span is sampled, the SDK uses it as the exemplar of a measurement that is
// recorded with this context.
func inSpan(span wire.Context) context.Context {
	return tracing.Continue(context.Background(), span, tracing.State{})
}

// processExemplars chooses which received messages become exemplars of messaging.process.duration. Only the goroutine that
// builds spans uses it.
type processExemplars struct {
	last [len(processLabels)][len(processBuckets) + 1]time.Time // the time of the last exemplar, by outcome and bucket
}

// contextOf returns the context in which to record the processing time of e. The context carries span if the histogram bucket
// is due for a new exemplar.
func (x *processExemplars) contextOf(e *plumtree.Event, span wire.Context) context.Context {
	bucket, _ := slices.BinarySearch(processBuckets[:], e.End.Sub(e.Start).Seconds())
	last := &x.last[e.Outcome][bucket]
	if e.End.Sub(*last) < exemplarEvery {
		return context.Background()
	}
	*last = e.End
	return inSpan(span)
}

// delayExemplars holds the newest traced delivery in each bucket of hearsay.delivery.duration. It is safe for concurrent use.
type delayExemplars struct {
	mu     sync.Mutex
	newest [len(journal.HistogramBounds) + 1]delayExemplar
}

type delayExemplar struct {
	span  wire.Context // zero if the bucket has had no traced delivery
	at    time.Time
	delay time.Duration
}

// add records e as an exemplar if it is a traced delivery. It skips backfilled and transient messages, because the histogram
// does not count them.
func (x *delayExemplars) add(e *plumtree.Event) {
	if e.Outcome != plumtree.Delivered || e.Transient || isHistory(e) || !e.Context.Sampled {
		return
	}
	bucket, _ := slices.BinarySearch(journal.HistogramBounds[:], e.Delay)
	x.mu.Lock()
	defer x.mu.Unlock()
	x.newest[bucket] = delayExemplar{span: e.Context, at: e.End, delay: e.Delay}
}

func (x *delayExemplars) list() (list []metricdata.Exemplar[float64]) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, e := range x.newest {
		if e.span.Valid() {
			list = append(list, metricdata.Exemplar[float64]{Time: e.at, Value: e.delay.Seconds(), TraceID: e.span.Trace[:], SpanID: e.span.Span[:]})
		}
	}
	return list
}
