package node

import (
	"sync/atomic"
	"time"
)

// clock tells the core what time it is. While the machine sleeps, messages grow old in other peers. So this clock goes on,
// and that of the package time does not.
type clock struct {
	began  time.Time
	before time.Duration // how long the machine had slept then
	slept  atomic.Int64  // and since then, in nanoseconds
	drift  time.Duration // of the wall clock against the monotonic one, at the last look
	asleep func() time.Duration
	wall   func() time.Time // lets a test set the wall clock; usually nil
}

func newClock() *clock {
	return &clock{began: time.Now(), before: asleep(), asleep: asleep}
}

// now may be called on any goroutine.
func (c *clock) now() time.Time {
	return c.began.Add(time.Since(c.began) + time.Duration(c.slept.Load()))
}

// check finds out whether the machine has slept. The loop calls it before it takes what has come.
func (c *clock) check() {
	// To ask the kernel takes long for a loop that turns ten thousand times a second. But the wall clock goes on, too.
	now := time.Now()
	wall := now
	if c.wall != nil {
		wall = c.wall()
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

// checkClock is check, and has the core follow a wall clock that was set.
func (n *Node) checkClock() {
	n.clock.check()
	ahead := n.clock.wallAhead()
	if ahead.Abs() < time.Second { // what is left of a sleep
		ahead = 0
	}
	n.mesh.Log().FollowClock(ahead)
}
