package loop

import (
	"sync/atomic"
	"time"
)

// Clock tells the core what time it is. While the machine sleeps, messages grow old in other peers. So this clock goes on,
// and that of the package time does not.
type Clock struct {
	began  time.Time
	before time.Duration // how long the machine had slept then
	slept  atomic.Int64  // and since then, in nanoseconds
	drift  time.Duration // of the wall clock against the monotonic one, at the last look
	asleep func() time.Duration
	Wall   func() time.Time // lets a test set the wall clock; usually nil
}

func newClock() *Clock {
	return &Clock{began: time.Now(), before: asleep(), asleep: asleep}
}

// Now may be called on any goroutine.
func (c *Clock) Now() time.Time {
	return c.began.Add(time.Since(c.began) + time.Duration(c.slept.Load()))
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
	if slept := int64(c.asleep() - c.before); slept > c.slept.Load()+int64(time.Second) {
		c.slept.Store(slept)
	}
}

// WallAhead is how far the wall clock has been set forward since the start, as of the last check.
func (c *Clock) WallAhead() time.Duration { return c.drift - time.Duration(c.slept.Load()) }
