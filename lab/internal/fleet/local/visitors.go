package local

import (
	"context"
	"slices"
	"strconv"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/base"
)

// A visitor is a peer that has joined the mesh but that the lab did not start. This engine injects faults inside its
// own peers, so it cannot partition two visitors from each other. All visitors are therefore on one side of a
// partition, including those that join later or that no peer has seen. The peers on every other side accept connections
// only from the fleet's own peers.

// Sides implements base.Host.
func (f *Fleet) Sides(_ context.Context, n fleet.Network, visitors []base.Visitor) (map[int]int, error) {
	named := namedVisitors(n)
	if len(named) == 0 {
		return nil, nil
	}
	lead := named[0]
	others := named[1:]
	if slices.Contains(n.Isolated, lead) {
		for _, v := range visitors {
			others = append(others, v.Number)
		}
	}
	for _, other := range others {
		if n.Apart(lead, other) {
			return nil, fleet.Cannot("the lab cannot separate %s from %s because it started neither, so they could connect the sides of the partition: put them into one group of a partition, or start them as members of labtest",
				nameOf(visitors, lead), nameOf(visitors, other))
		}
	}
	beside := map[int]int{}
	for number := fleet.FirstVisitor; number < fleet.FirstVisitor+fleet.MaxVisitors; number++ {
		if !slices.Contains(named, number) {
			beside[number] = lead
		}
	}
	return beside, nil
}

// namedVisitors returns the numbers of the visitors that a partition or an isolation lists.
func namedVisitors(n fleet.Network) []int {
	named := slices.Concat(n.Isolated, slices.Concat(n.Groups...))
	return slices.DeleteFunc(named, func(number int) bool { return number < fleet.FirstVisitor })
}

func nameOf(visitors []base.Visitor, number int) string {
	for _, v := range visitors {
		if v.Number == number {
			return v.Name
		}
	}
	return "visitor " + strconv.Itoa(number)
}

// admitted returns the IDs of the nodes that may dial a peer, or nil if all nodes may. The caller must hold Doing.
func (f *Fleet) admitted(number int) (ids []string) {
	if !f.Network.Apart(number, fleet.FirstVisitor) {
		return nil
	}
	for _, p := range f.Peers() {
		ids = append(ids, p.ID) // include ended peers, so that the closing of their connections gets through
	}
	return ids
}
