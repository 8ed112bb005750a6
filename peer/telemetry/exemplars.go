package telemetry

import (
	"context"
	"slices"
	"sync"
	"time"

	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"hearsay/peer/internal/tracing"
	"hearsay/peer/journal"
	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

// exemplarEvery is how often a bucket of a busy histogram gets another exemplar. Each costs allocations, and a scrape shows only one.
const exemplarEvery = time.Second

// inSpan returns a context from which the SDK takes a span as the exemplar of a measurement, if that span is sampled.
func inSpan(span wire.Context) context.Context {
	return tracing.Continue(context.Background(), span, tracing.State{})
}

// processExemplars chooses the hops that become exemplars of messaging.process.duration. The goroutine that makes spans owns it.
type processExemplars struct {
	last [len(processLabels)][len(processBuckets) + 1]time.Time // by outcome and bucket
}

// contextOf returns the context for the measurement of a hop, whose span has these IDs.
func (x *processExemplars) contextOf(e *plumtree.Event, span wire.Context) context.Context {
	bucket, _ := slices.BinarySearch(processBuckets[:], e.End.Sub(e.Start).Seconds())
	last := &x.last[e.Outcome][bucket]
	if e.End.Sub(*last) < exemplarEvery {
		return context.Background()
	}
	*last = e.End
	return inSpan(span)
}

// delayExemplars has the newest traced delivery in each bucket of hearsay.delivery.duration. Any goroutine may use it.
type delayExemplars struct {
	mu     sync.Mutex
	newest [len(journal.DelayBounds) + 1]delayExemplar
}

type delayExemplar struct {
	span  wire.Context // zero if the bucket has had no traced delivery
	at    time.Time
	delay time.Duration
}

// add takes a hop. The histogram counts neither history nor transient messages.
func (x *delayExemplars) add(e *plumtree.Event) {
	if e.Outcome != plumtree.Delivered || e.Transient || isHistory(e) || !e.Context.Sampled {
		return
	}
	bucket, _ := slices.BinarySearch(journal.DelayBounds[:], e.Delay)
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
