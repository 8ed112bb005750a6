package journal

import (
	"time"

	"hearsay/internal/lack"
)

// timeBounds is where a reader ends, and whether it has had all of its time. The zero value has no end.
type timeBounds struct {
	bounded bool          // the reader has an end
	until   time.Duration // the end: it reads each origin up to its first message that was published later
	asOf    time.Duration // it gets what the neighbors have at this time: its end, or when it was given that if this is later
	stopped bool          // some origin has messages beyond the end

	asked      bool       // the neighbors have been asked what they have
	idle       bool       // the last Read has left nothing that the reader could read, but it may wait for more
	incomplete lack.Cause // why the reader may not have had all; empty if it has
}

// setEnd gives the reader an end.
func (b *timeBounds) setEnd(end, now time.Duration) {
	b.bounded = true
	b.until = end
	b.asOf = max(end, now)
}

// endsBefore reports whether a time is beyond the end.
func (b *timeBounds) endsBefore(published time.Duration) bool {
	return b.bounded && published > b.until
}

// needsVerdict reports whether it is time to ask if more may come. The first verdict is not put off until the reader is idle, since
// a neighbor may be gone when a long read ends.
func (b *timeBounds) needsVerdict(now time.Duration) bool {
	return b.bounded && now >= b.until && (!b.asked || b.idle)
}

// takeVerdict reports whether the reader has ended, and then notes why it may not have had all. atEnd says that it waits for no
// history, and lost that it was told of a loss.
func (b *timeBounds) takeVerdict(verdict lack.Verdict, atEnd, lost bool) (ended bool) {
	b.asked = true
	// Where nothing can come, the reader ends before the messages that wait behind a hole. Its position then loses none of them.
	if !b.idle || verdict.Wait || verdict.Cause == "" && !atEnd {
		return false
	}
	switch {
	case b.incomplete != "":
	case lost:
		b.incomplete = lack.Lost
	default:
		b.incomplete = verdict.Cause
	}
	return true
}
