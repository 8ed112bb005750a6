package maelstrom

import (
	"time"

	"hearsay/lab/fleet"
)

// clock is the network's time. It follows the wall clock, by which the nodes run, unless it is held or slowed down.
type clock struct {
	wall    time.Time
	now     time.Time
	pace    fleet.Pace
	stalled time.Duration // of the network's time, in which the lab itself could not run
	// concluded is set once the judges have begun. The time that they take is no stall.
	concluded bool
}

// Advance takes the time of the wall clock, delivers the messages that are due, and makes the operations that are.
func (c *Cluster) Advance(wall time.Time) {
	passed := wall.Sub(c.clock.wall)
	c.clock.wall = wall
	if c.clock.pace.Paused {
		return
	}
	c.clock.now = c.clock.now.Add(time.Duration(float64(passed) * c.clock.pace.Speed))
	for len(c.network.flying) > 0 && !c.network.flying[0].due.After(c.Now()) {
		c.Step()
	}
	c.operate()
}

// Deadline is when, by the wall clock, Advance has something to do. The zero time means never.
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
	left := min(due.Sub(c.Now()), time.Hour) // more could overflow at a low speed
	return c.clock.wall.Add(time.Duration(float64(left) / c.clock.pace.Speed))
}

// Now is the network's time.
func (c *Cluster) Now() time.Time { return c.clock.now }

// Stalled says that the lab could not run for so long, on an overloaded machine or after Ctrl+Z. No node is blamed for that time.
func (c *Cluster) Stalled(d time.Duration) {
	if !c.clock.pace.Slowed() && !c.clock.concluded {
		c.clock.stalled += d
	}
}

// Stalls is for how long the lab could not run so far.
func (c *Cluster) Stalls() time.Duration { return c.clock.stalled }

// A stall is large if it has held the lab up for this many milliseconds, and for this share of the run.
const (
	largeStallMS    = 500
	largeStallShare = 0.1
)

// LargeStall reports whether the machine has held the lab up for long enough to change a run's result.
func LargeStall(r *fleet.NodeReport) bool {
	return r.StalledMS >= max(largeStallMS, largeStallShare*r.ElapsedMS)
}

// awake is the time by which requests become overdue.
func (c *Cluster) awake() time.Time { return c.clock.now.Add(-c.clock.stalled) }

// Pace is how the network's time passes.
func (c *Cluster) Pace() fleet.Pace { return c.clock.pace }

// SetPace holds the network, slows it down, or lets it run.
func (c *Cluster) SetPace(p fleet.Pace) { c.clock.pace = p }

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}
