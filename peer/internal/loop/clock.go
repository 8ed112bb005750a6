package loop

import (
	"sync/atomic"
	"time"
)

// Clock tells the core what time it is. While the machine sleeps, messages grow old in other peers. So this clock goes on,
// and that of the package time does not.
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

// Now may be called on any goroutine.
func (c *Clock) Now() time.Time {
	return c.began.Add(time.Since(c.began) + time.Duration(c.slept.Load()))
}

// WallNow is what the machine's clock shows. Only the loop may call it.
func (c *Clock) WallNow() time.Time {
	if c.Wall != nil {
		return c.Wall()
	}
	return time.Now()
}

// check finds out whether the machine has slept. The loop calls it before it takes what has come.
func (c *Clock) check() {
	// To ask the kernel takes long for a loop that turns ten thousand times a second. But the wall clock goes on, too.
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
	// What asleep returns is a little less than the truth when the process is interrupted there.
	if slept := int64(c.asleep() - c.asleepAtStart); slept > c.slept.Load()+int64(time.Second) {
		c.slept.Store(slept)
	}
}

// WallAhead is how far the wall clock has been set forward since the start, as of the last check.
func (c *Clock) WallAhead() time.Duration { return c.drift - time.Duration(c.slept.Load()) }
