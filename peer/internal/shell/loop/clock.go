package loop

import (
	"sync/atomic"
	"time"
)

// Clock is the protocol's monotonic clock. Unlike the monotonic clock of package time, it keeps running while the machine is
// suspended, because messages keep aging at other peers.
type Clock struct {
	// Wall lets a test set the wall clock. Usually it is nil.
	Wall func() time.Time

	began         time.Time            // when the clock was made
	asleep        func() time.Duration // returns how long the machine has slept since it was booted
	asleepAtStart time.Duration        // how long the machine had slept when the clock was made
	slept         atomic.Int64         // how long the machine has slept since the clock was made, in nanoseconds
	drift         time.Duration        // how far the wall clock was ahead of the monotonic one, at the last check
}

func newClock() *Clock {
	return &Clock{began: time.Now(), asleepAtStart: asleep(), asleep: asleep}
}

// Now returns the current time. It may be called on any goroutine.
func (c *Clock) Now() time.Time {
	return c.began.Add(time.Since(c.began) + time.Duration(c.slept.Load()))
}

// WallNow returns the machine's wall clock time. Only the event loop may call it.
func (c *Clock) WallNow() time.Time {
	if c.Wall != nil {
		return c.Wall()
	}
	return time.Now()
}

// check detects whether the machine has been suspended. The event loop calls it before it processes input.
func (c *Clock) check() {
	// Calling c.asleep costs system calls, which is too slow for a loop that runs ten thousand
	// times a second. During a suspension the wall clock keeps running but the monotonic clock does
	// not, so call it only if the two have moved apart.
	now := time.Now()
	wall := now
	if c.Wall != nil {
		wall = c.Wall()
	}
	drift := time.Duration(wall.UnixNano()-c.began.UnixNano()) - now.Sub(c.began)
	if (drift - c.drift).Abs() < time.Second {
		return
	}
	c.drift = drift
	// Ignore a decrease, and an increase of a second or less. c.asleep subtracts two clock
	// readings, so its result is slightly too low if the process is descheduled between them.
	if slept := int64(c.asleep() - c.asleepAtStart); slept > c.slept.Load()+int64(time.Second) {
		c.slept.Store(slept)
	}
}

// WallAhead returns how far the wall clock has been stepped forward, for example by NTP, since this
// Clock was created. It is negative after a step backward. The value is as of the last call of
// check.
func (c *Clock) WallAhead() time.Duration { return c.drift - time.Duration(c.slept.Load()) }
