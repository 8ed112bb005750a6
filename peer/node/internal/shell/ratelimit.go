package shell

import "time"

// WarnEvery is the period of the rate limit for repeated warnings.
const WarnEvery = time.Minute

// A RateLimit limits how many log lines remote hosts can cause. Any host that can connect can send garbage as fast as it
// likes. An event that is not logged is still counted in the node's Status, by its reason.
type RateLimit struct {
	periodBegan time.Time // when the current period of length WarnEvery began
	logged      int       // lines logged in the current period
	suppressed  int       // lines suppressed since the last logged line
}

// Take reports whether another line may be logged, given a limit of most lines per period. If so, it also returns how many
// lines were suppressed since the last logged line.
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
