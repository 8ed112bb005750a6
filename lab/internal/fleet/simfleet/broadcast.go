package simfleet

import (
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/sim"
)

// Broadcast is how the peers spread messages now.
func (f *Fleet) Broadcast() fleet.Broadcast {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.world.Floods() {
		return fleet.Flood
	}
	return fleet.Plumtree
}

// SetBroadcast switches all peers at the same instant. Before it returns, it notifies watchers which links now carry messages.
func (f *Fleet) SetBroadcast(b fleet.Broadcast) {
	defer f.tell()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.world.SetFlood(b == fleet.Flood)
	f.lookAtLinks()
}

func setBroadcast(c *sim.Config, value string) error {
	var b fleet.Broadcast
	err := b.UnmarshalText([]byte(value))
	c.Flood = b == fleet.Flood
	return err
}
