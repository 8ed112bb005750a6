package telemetry

import (
	"math"
	"time"
)

// A ration bounds the spans that others ask for. Whoever publishes or dials decides whether that is sampled, here too,
// and a hostile peer samples everything. What is left out is counted as dropped.
type ration struct {
	extra int64 // spans in each period beyond rationSize
	began time.Time
	left  int64 // in the period since then
}

const (
	// rationFor and rationSize are how many spans there are in what time, unless the trace limit asks for more: some
	// hundred bytes each, so about a MB each second, and more than a person can look at.
	rationFor  = 10 * time.Second
	rationSize = 20_000
	// rationSaved is how many periods' spans can be saved up. After a cut, the messages of all that time come at once.
	rationSaved = 3
)

// messageRation is the ration of process spans under a trace limit. It is a third more than honest publishers ask for,
// which leaves room for a burst and for duplicates.
func messageRation(limit float64) ration {
	const most = math.MaxInt32
	if limit == noTraceLimit {
		return ration{extra: most}
	}
	return ration{extra: int64(min(most, max(0, limit*rationFor.Seconds()*4/3-rationSize)))}
}

// take reports whether there may be one more.
func (r *ration) take(now time.Time) bool {
	size := rationSize + r.extra
	if r.began.IsZero() {
		r.began = now
		r.left = size
	}
	if periods := now.Sub(r.began) / rationFor; periods > 0 {
		r.began = r.began.Add(periods * rationFor)
		r.left = min(rationSaved*size, r.left+min(rationSaved, int64(periods))*size)
	}
	if r.left == 0 {
		return false
	}
	r.left--
	return true
}
