package fleet

import (
	"slices"
	"time"
)

// Blackout is the Order.Fault that ends peers at one instant, and starts them again. Its faults are a Kill with Power set, and
// a Start. The caller lets time pass between them.
const Blackout = "blackout"

// BlackoutFor is how long the power stays off if nothing is said: long enough to be seen on the page.
const BlackoutFor = 2 * time.Second

// Saves reports whether the fleet has given each peer a data folder, which outlives the peer's runs.
func Saves(f Fleet) bool {
	s, ok := f.(interface{ Saves() bool })
	return ok && s.Saves()
}

// StillDown returns a Start without the peers that run already: a user may start some during a blackout.
func (f Fault) StillDown(all []Peer) Fault {
	f.Peers = slices.DeleteFunc(slices.Clone(f.Peers), func(number int) bool {
		p, _ := Find(all, number)
		return p.Alive
	})
	return f
}
