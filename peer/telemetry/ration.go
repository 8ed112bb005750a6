package telemetry

import (
	"math"
	"time"
)

// A ration bounds the spans that others ask for. Whoever publishes or dials decides whether that is sampled, here too,
// and a hostile peer samples everything. What is left out is counted as dropped.
type ration struct {
	extra int // spans beyond rationSize
	began time.Time
	taken int // since then
}

// rationFor and rationSize are how many spans there are at most in what time, unless the trace limit asks for more:
// some hundred bytes each, so about a MB each second, and more than a person can look at.
const (
	rationFor  = 10 * time.Second
	rationSize = 20_000
)

// messageRation is the ration of process spans under a trace limit. It is three times what honest publishers ask for,
// which leaves room for duplicates and for a catch-up.
func messageRation(limit float64) ration {
	const most = math.MaxInt32 - rationSize
	if limit == noTraceLimit {
		return ration{extra: most}
	}
	return ration{extra: int(min(most, max(0, 3*limit*rationFor.Seconds()-rationSize)))}
}

// take reports whether there may be one more.
func (r *ration) take(now time.Time) bool {
	if now.Sub(r.began) >= rationFor {
		r.began, r.taken = now, 0
	}
	r.taken++
	return r.taken-r.extra <= rationSize
}
