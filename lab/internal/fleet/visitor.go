package fleet

import (
	"fmt"
	"maps"
	"slices"
)

// A visitor is a node that has links to a fleet's peers, but that the fleet did not start. Examples are a user's service with
// Config.Join, and `peer --join`. The lab knows a visitor only from its neighbors' reports. A network partition puts a visitor
// on one of its sides. No other fault applies to visitors.
const (
	// FirstVisitor is the number of the first visitor. It is higher than the number of any real peer, so visitors never change
	// the peers' numbers.
	FirstVisitor = 601
	// MaxVisitors is how many visitors can have a number at one time. If there are more, a partition fails.
	MaxVisitors = 32
)

// Visitors returns a fleet's visitors in the order of their numbers, including visitors that have left.
func Visitors(f Fleet) []Peer {
	if host, ok := f.(interface{ Visitors() []Peer }); ok {
		return host.Visitors()
	}
	return nil
}

// All returns a fleet's peers, followed by its visitors.
func All(f Fleet) []Peer { return slices.Concat(f.Peers(), Visitors(f)) }

// own returns the peers in all, without the visitors at its end.
func own(all []Peer) []Peer {
	if i := slices.IndexFunc(all, func(p Peer) bool { return p.Visitor }); i >= 0 {
		return all[:i]
	}
	return all
}

// notOurs returns the error for applying a fault other than a partition to a visitor.
func (p Peer) notOurs() error {
	if !p.Alive {
		return fmt.Errorf("%s has left, and the lab did not start it", p.Name)
	}
	return fmt.Errorf("the lab did not start %s, and can only cut its network (partition, isolate): a Go test can do more with labtest's Member", p.Name)
}

// Names reports whether a partition or an isolation explicitly lists the peer.
func (n Network) Names(peer int) bool {
	return slices.Contains(n.Isolated, peer) || slices.ContainsFunc(n.Groups, func(g []int) bool { return slices.Contains(g, peer) })
}

// WithBeside returns a copy of the network in which a visitor (a peer that the lab did not start) is always on the same
// side of a partition as the given peer. If peer is 0, that tie is removed, and the partition's groups decide the
// visitor's side.
func (n Network) WithBeside(visitor, peer int) Network {
	beside := maps.Collect(maps.All(n.Beside))
	beside[visitor] = peer
	if peer == 0 {
		delete(beside, visitor)
	}
	n.Beside = beside
	return n
}
