package disk

import (
	"context"
	"sync/atomic"
	"time"
)

// measureWithin is how long Gauge.Measure waits. A network file system can hang, and the peer's
// status must still answer.
const measureWithin = 100 * time.Millisecond

// Gauge measures the space of a file system. It is safe for concurrent use.
type Gauge struct {
	space func() Space
	busy  atomic.Bool
	last  atomic.Pointer[Space]
}

// NewGauge returns the Gauge of the file system that has path.
func NewGauge(path string) *Gauge {
	return &Gauge{space: func() Space { return spaceOf(path) }}
}

// Measure updates the result of Last. At most one measurement runs at a time, and a slow one
// finishes in the background.
func (g *Gauge) Measure(ctx context.Context) {
	if !g.busy.CompareAndSwap(false, true) {
		return
	}
	ctx, done := context.WithTimeout(ctx, measureWithin)
	go func() {
		defer done()
		g.last.Store(new(g.space()))
		g.busy.Store(false)
	}()
	<-ctx.Done()
}

// Last returns the last measurement, or zero if there was none.
func (g *Gauge) Last() Space {
	if last := g.last.Load(); last != nil {
		return *last
	}
	return Space{}
}
