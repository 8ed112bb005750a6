package scenario

import (
	"cmp"
	"maps"
	"slices"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

// harm is how much of the mesh the faults affect at one moment.
type harm struct {
	apart  int // peers that have ended, are paused, or are outside the largest side of a partition
	down   int // peers that have ended or are paused
	slowed int // peers with delay, and those with loss
}

func harmTo(peers []fleet.Peer, network fleet.Network) (h harm) {
	sides := map[int]int{0: 0}
	for _, p := range peers {
		if p.Alive && !p.Paused {
			sides[network.Side(p.Number)]++
		} else {
			h.down++
		}
	}
	h.slowed = len(network.Delay) + len(network.Loss)
	h.apart = len(peers) - slices.Max(slices.Collect(maps.Values(sides)))
	return h
}

// during holds a snapshot of the mesh from the moment at which a run's faults were at their worst.
type during struct {
	network fleet.Network // the network faults that the steps have applied
	broken  bool          // A step has injected a fault. Stopping peers to scale the mesh down does not count.

	state *watch.State // nil if no fault was seen
	harm  harm
}

// lookDuring replaces the saved snapshot of the mesh if the faults affect more peers now than they did then. If they
// affect as many, showsMore decides.
func (r *run) lookDuring(f *watch.Figures) {
	peers := r.fleet.Peers()
	r.mu.Lock()
	best := r.during
	r.mu.Unlock()
	now := harmTo(peers, best.network)
	more := cmp.Or(cmp.Compare(now.apart, best.harm.apart), cmp.Compare(now.down, best.harm.down), cmp.Compare(now.slowed, best.harm.slowed))
	if !best.broken || now == (harm{}) || more < 0 || more == 0 && !showsMore(f, &best.state.Figures) {
		return
	}
	state := r.topology()
	r.mu.Lock()
	defer r.mu.Unlock()
	r.during.state = state
	r.during.harm = now
}

// made records a fault that a step has just applied. It samples immediately, because the next fault may undo this one, as in
// a restart.
func (r *run) made(f fleet.Fault) {
	r.mu.Lock()
	r.during.network = r.during.network.With(f)
	r.mu.Unlock()
	r.sample(true)
}
