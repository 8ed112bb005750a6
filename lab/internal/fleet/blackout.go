package fleet

import (
	"slices"
	"time"
)

// Blackout is the Order.Fault that simulates a power failure: it ends peers at the same instant, and later restarts them. It
// consists of two faults, a Kill with Power set and a Start. The caller waits between them.
const Blackout = "blackout"

// BlackoutFor is the default duration of a blackout. It is long enough to be visible on the web page.
const BlackoutFor = 2 * time.Second

// Saves reports whether the fleet has given each peer a data folder, which outlives the peer's runs.
func Saves(f Fleet) bool {
	s, ok := f.(interface{ Saves() bool })
	return ok && s.Saves()
}

// StillDown returns a copy of the Start fault f without the peers that are already running. A user may start peers during a
// blackout.
func (f Fault) StillDown(all []Peer) Fault {
	f.Peers = slices.DeleteFunc(slices.Clone(f.Peers), func(number int) bool {
		p, _ := Find(all, number)
		return p.Alive
	})
	return f
}
