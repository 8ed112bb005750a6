package timing

import "time"

// TightenOffset returns a new lower bound on our clock minus another peer's clock. A time of that
// peer plus the bound is never too late, so the age of a message includes its time in transit.
//
// The peer has sent its reading shown after our time sentAfter, and it has arrived at our time at.
// For example, a reading of 40 that was sent after 100 and arrives at 103 puts the offset between 60
// and 63. A stalled connection only widens that range, so the earlier bound stays if it is within
// the range. Otherwise the clocks have drifted, and the bound follows them.
func TightenOffset(bound, sentAfter, shown, at time.Duration) time.Duration {
	return min(max(bound, sentAfter-shown), at-shown)
}
