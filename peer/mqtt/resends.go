package mqtt

import (
	"time"

	"hearsay/peer/mqtt/internal/gate"
)

const firstResend = time.Minute

const resendFactor = 4

const lastResend = 24 * time.Hour

// resends schedules the resyncs for a bridge of release 0.6.0, whose site cannot repair an outdated value.
// Such a value comes from a peer that had an earlier connection, and most pauses are short. So the resyncs become rarer.
//
// A bridge of release 0.7.0 is recognized only by its lineage, so it gets them too if it has no data folder.
// The zero value schedules none.
type resends struct {
	at    time.Time
	pause time.Duration
}

func (r *resends) begin(now time.Time) { *r = resends{at: now.Add(firstResend), pause: firstResend} }

// take reports whether a resync is due, and then schedules the next. None is due until the previous one, last, is done.
func (r *resends) take(now time.Time, last *gate.Comparison) bool {
	if r.at.IsZero() || now.Before(r.at) || !last.Done() {
		return false
	}
	r.pause = min(resendFactor*r.pause, lastResend)
	r.at = now.Add(r.pause)
	return true
}
