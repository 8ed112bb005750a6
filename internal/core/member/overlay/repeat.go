package overlay

import (
	"time"

	"hearsay/internal/core/wire"
)

// A peer probes its candidates for as long as it runs, and keeps dialling those that have died. If each such dial began a
// trace, these traces would soon displace all others from a search. So they share a trace, whose root is the first of them.

const (
	// maxRepeatedDials limits the dials in one such trace to what a person can scroll through. The root probes about one
	// candidate a second. The next dial begins a new trace.
	maxRepeatedDials = 300
	// repeatedDialsFor limits the time from the first dial of such a trace to the last, because a tracing backend forgets
	// old traces.
	repeatedDialsFor = 10 * time.Minute
)

// repeatedDials is the trace that repeated dials currently share. The zero value has no trace.
type repeatedDials struct {
	first wire.Context // the span of the trace's first dial
	began time.Time
	count int
}

// parent returns the parent span for the next repeated dial. It is zero if that dial must begin a new trace.
func (r *repeatedDials) parent(now time.Time) wire.Context {
	if r.count == maxRepeatedDials || now.Sub(r.began) >= repeatedDialsFor {
		return wire.Context{}
	}
	return r.first
}

// add records a repeated dial that has begun.
func (r *repeatedDials) add(c *conn) {
	if !c.parent.Valid() {
		*r = repeatedDials{first: c.context, began: c.began}
	}
	r.count++
	c.repeated = true
}
