package maelstrom

import (
	"time"

	"hearsay/lab/fleet"
)

// clock is the network's time. The nodes run by the wall clock, and this clock follows it unless the network is paused or
// slowed down.
type clock struct {
	wall    time.Time
	now     time.Time
	pace    fleet.Pace
	stalled time.Duration // the total network time during which the lab itself could not run
	// concluded is set once the final checks have begun. They can keep the lab busy for long, which must not count as a
	// stall of the host.
	concluded bool
}

// Advance sets the current wall time. It then delivers the messages and starts the operations that are due.
func (c *Cluster) Advance(wall time.Time) {
	passed := wall.Sub(c.clock.wall)
	c.clock.wall = wall
	if c.clock.pace.Paused {
		return
	}
	c.clock.now = c.clock.now.Add(time.Duration(float64(passed) * c.clock.pace.Speed))
	c.act()
	for len(c.network.flying) > 0 && !c.network.flying[0].due.After(c.Now()) {
		c.Step()
	}
	c.operate()
}

// Deadline returns the wall time at which Advance must next be called. The zero time means never.
func (c *Cluster) Deadline() time.Time {
	var due time.Time
	if len(c.network.flying) > 0 {
		due = c.network.flying[0].due
	}
	if (due.IsZero() || c.load.next.Before(due)) && c.freeSession() != nil {
		due = c.load.next
	}
	if c.clock.pace.Paused || due.IsZero() {
		return time.Time{}
	}
	left := min(due.Sub(c.Now()), time.Hour) // Dividing a longer time by a low speed could overflow.
	return c.clock.wall.Add(time.Duration(float64(left) / c.clock.pace.Speed))
}

// Now is the network's time.
func (c *Cluster) Now() time.Time { return c.clock.now }

// Stalled records that the lab could not run for the duration d, for example on an overloaded host or after Ctrl+Z. That
// time does not count toward the nodes' timeouts.
func (c *Cluster) Stalled(d time.Duration) {
	if !c.clock.pace.Slowed() && !c.clock.concluded {
		c.clock.stalled += d
		if d >= longStall {
			c.progress.stallAwake = c.awake()
		}
	}
}

// Stalls returns the total time for which the lab could not run.
func (c *Cluster) Stalls() time.Duration { return c.clock.stalled }

// Stalls are large if they total at least largeStallMS milliseconds and at least largeStallShare of the run.
const (
	largeStallMS    = 500
	largeStallShare = 0.1
)

// LargeStall reports whether the host stalled the lab for long enough to change a run's result.
func LargeStall(r *fleet.NodeReport) bool {
	return r.StalledMS >= max(largeStallMS, largeStallShare*r.ElapsedMS)
}

// awake returns the network's time minus all stalls. Request timeouts use this clock.
func (c *Cluster) awake() time.Time { return c.clock.now.Add(-c.clock.stalled) }

// Pace returns the speed of the network's time, and whether it is paused.
func (c *Cluster) Pace() fleet.Pace { return c.clock.pace }

// SetPace pauses the network, slows it down, or lets it run.
func (c *Cluster) SetPace(p fleet.Pace) { c.clock.pace = p }

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
