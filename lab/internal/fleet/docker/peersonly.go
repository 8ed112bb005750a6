package docker

import (
	"slices"

	"hearsay/lab/internal/fleet"
)

// PeersOnly is a fleet without its containers that run no peer. A model of the mesh follows this
// view, because it expects each member to link and to receive messages.
type PeersOnly struct{ *Fleet }

// Peers implements fleet.Fleet.
func (v PeersOnly) Peers() []fleet.Peer {
	return slices.DeleteFunc(v.Fleet.Peers(), func(p fleet.Peer) bool { return p.NoPeer })
}

// Watch implements fleet.Fleet.
func (v PeersOnly) Watch(tell func(fleet.Event)) (cancel func()) {
	return v.Fleet.Watch(func(e fleet.Event) {
		if v.runsNoPeer(e.Peer) {
			return
		}
		// The groups of a partition stay as they are, since their order decides the sides.
		if e.Kind == fleet.Faulted && len(e.Fault.Peers) > 0 {
			fault := *e.Fault
			fault.Peers = slices.DeleteFunc(slices.Clone(fault.Peers), v.runsNoPeer)
			if len(fault.Peers) == 0 {
				return
			}
			e = fleet.Did(e.At, fault)
		}
		tell(e)
	})
}

func (v PeersOnly) runsNoPeer(number int) bool {
	v.Mu.Lock()
	defer v.Mu.Unlock()
	i, known := v.Find(number)
	return known && v.List[i].Info.NoPeer
}
