package shell

import "time"

// WarnEvery limits how often one trouble is logged.
const WarnEvery = time.Minute

// A RateLimit bounds how much of the log strangers fill: whoever can dial can send garbage as fast as it likes. What is not
// logged is counted all the same, by its reason, in Status.
type RateLimit struct {
	periodBegan time.Time // when the present period of WarnEvery began
	logged      int       // lines that were logged in the present period
	suppressed  int       // lines that were not logged, since the last that was
}

// Take reports whether to log one more of so many, and how many were left out before it.
func (r *RateLimit) Take(now time.Time, most int) (ok bool, suppressed int) {
	if now.Sub(r.periodBegan) >= WarnEvery {
		r.periodBegan, r.logged = now, 0
	}
	if r.logged == most {
		r.suppressed++
		return false, 0
	}
	r.logged++
	suppressed, r.suppressed = r.suppressed, 0
	return true, suppressed
}
