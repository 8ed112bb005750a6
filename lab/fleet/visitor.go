package fleet

import (
	"fmt"
	"maps"
	"slices"
)

// A visitor is a node that has links with a fleet's peers, and that the fleet did not start: a user's service with
// Config.Join, or `peer --join`. It is known only from what its neighbors report. A cut puts it on one side. No other fault
// applies to it.
const (
	// FirstVisitor is the number of the first visitor. It is above those of all real peers, which keep theirs.
	FirstVisitor = 601
	// MaxVisitors is how many have a number at one time. With more, a cut fails.
	MaxVisitors = 32
)

// Visitors are those of a fleet in the order of their numbers, also those that have left.
func Visitors(f Fleet) []Peer {
	if host, ok := f.(interface{ Visitors() []Peer }); ok {
		return host.Visitors()
	}
	return nil
}

// All are a fleet's peers, and then its visitors.
func All(f Fleet) []Peer { return slices.Concat(f.Peers(), Visitors(f)) }

// own are the peers without the visitors.
func own(all []Peer) []Peer {
	if i := slices.IndexFunc(all, func(p Peer) bool { return p.Visitor }); i >= 0 {
		return all[:i]
	}
	return all
}

// notOurs says why nothing but a cut can be done to a visitor.
func (p Peer) notOurs() error {
	if !p.Alive {
		return fmt.Errorf("%s has left, and the lab did not start it", p.Name)
	}
	return fmt.Errorf("the lab did not start %s, and can only cut it off (partition, isolate): a Go test can do more with labtest's Member", p.Name)
}

// Names reports whether a partition or an isolation names the peer.
func (n Network) Names(peer int) bool {
	return slices.Contains(n.Isolated, peer) || slices.ContainsFunc(n.Groups, func(g []int) bool { return slices.Contains(g, peer) })
}

// WithBeside returns the network in which a visitor is on the side of another peer, or with 0 on that of its own number.
func (n Network) WithBeside(visitor, peer int) Network {
	beside := maps.Collect(maps.All(n.Beside))
	beside[visitor] = peer
	if peer == 0 {
		delete(beside, visitor)
	}
	n.Beside = beside
	return n
}
