// Package tick aligns the periodic work of a process, so that an idle process wakes once for all of
// it. Each separate timer wakes several threads of the runtime, which costs more than most checks.
package tick

import "time"

// Every is the period of the common tick. Other periods should divide it, or be a multiple of it.
const Every = 2 * time.Second

// origin is the time of the first tick. It differs between processes, so that the peers of a site
// do not all work at the same instant.
var origin = time.Now()

// Next returns how long to wait for the next run of work that repeats with the given period. The
// result is positive, and at most the period.
func Next(period time.Duration) time.Duration {
	// The virtual time of a test lies before the origin. There, each wait takes the whole period.
	return untilNext(max(0, time.Since(origin)), period)
}

func untilNext(sinceOrigin, period time.Duration) time.Duration {
	return period - sinceOrigin%min(period, Every)
}
