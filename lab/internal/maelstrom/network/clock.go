package network

import (
	"time"

	"hearsay/lab/internal/fleet"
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
func (net *Network) Advance(wall time.Time) {
	passed := wall.Sub(net.clock.wall)
	net.clock.wall = wall
	if net.clock.pace.Paused {
		return
	}
	net.clock.now = net.clock.now.Add(time.Duration(float64(passed) * net.clock.pace.Speed))
	net.hooks.Nemesis.Act()
	for len(net.flying) > 0 && !net.flying[0].due.After(net.Now()) {
		net.Step()
	}
	net.hooks.Clients.Operate()
}

// Deadline returns the wall time at which Advance must next be called. The zero time means never.
func (net *Network) Deadline() time.Time {
	var due time.Time
	if len(net.flying) > 0 {
		due = net.flying[0].due
	}
	if next, ok := net.hooks.Clients.NextDue(); ok && (due.IsZero() || next.Before(due)) {
		due = next
	}
	if net.clock.pace.Paused || due.IsZero() {
		return time.Time{}
	}
	left := min(due.Sub(net.Now()), time.Hour) // Dividing a longer time by a low speed could overflow.
	return net.clock.wall.Add(time.Duration(float64(left) / net.clock.pace.Speed))
}

// Now is the network's time.
func (net *Network) Now() time.Time { return net.clock.now }

// Stalled records that the lab could not run for the duration d, for example on an overloaded host or after Ctrl+Z. That
// time does not count toward the nodes' timeouts. It reports whether the stall counts.
func (net *Network) Stalled(d time.Duration) bool {
	if net.clock.pace.Slowed() || net.clock.concluded {
		return false
	}
	net.clock.stalled += d
	return true
}

// IgnoreStalls is called when the final checks begin.
func (net *Network) IgnoreStalls() { net.clock.concluded = true }

// Wall returns the wall time of the last call to Advance.
func (net *Network) Wall() time.Time { return net.clock.wall }

// Stalls returns the total time for which the lab could not run.
func (net *Network) Stalls() time.Duration { return net.clock.stalled }

// Awake returns the network's time minus all stalls. Request timeouts use this clock.
func (net *Network) Awake() time.Time { return net.clock.now.Add(-net.clock.stalled) }

// Pace returns the speed of the network's time, and whether it is paused.
func (net *Network) Pace() fleet.Pace { return net.clock.pace }

// SetPace pauses the network, slows it down, or lets it run.
func (net *Network) SetPace(p fleet.Pace) { net.clock.pace = p }
