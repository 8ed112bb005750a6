package network

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"hearsay/lab/internal/maelstrom/history"
)

// Topology determines which neighbors each node is offered. A node may still send to any other node.
type Topology string

// Grid is the default, as in Maelstrom.
const Grid Topology = "grid"

var topologies = []string{"grid", "line", "total", "tree", "tree2", "tree3", "tree4"}

// UnmarshalText accepts Maelstrom's names.
func (t *Topology) UnmarshalText(text []byte) error {
	if !slices.Contains(topologies, string(text)) {
		return fmt.Errorf("%.40q is not a topology: use one of %s", text, strings.Join(topologies, ", "))
	}
	*t = Topology(text)
	return nil
}

// neighbors returns a node's neighbors in a cluster of count nodes.
func (t Topology) neighbors(node, count int) (list []int) {
	for other := 1; other <= count; other++ {
		if other != node && t.adjacent(min(node, other)-1, max(node, other)-1, count) {
			list = append(list, other)
		}
	}
	return list
}

// adjacent reports whether two nodes are neighbors. The arguments low and high are zero-based indexes.
func (t Topology) adjacent(low, high, count int) bool {
	switch t {
	case "total":
		return true
	case "line":
		return high == low+1
	case "tree", "tree2":
		return low == (high-1)/2
	case "tree3":
		return low == (high-1)/3
	case "tree4":
		return low == (high-1)/4
	}
	width := int(math.Ceil(math.Sqrt(float64(count))))
	return high == low+width || high == low+1 && high%width != 0
}

// Neighbors returns the numbers of the neighbors that a node is offered.
func (net *Network) Neighbors(n *history.Node) []int {
	return net.topology.neighbors(n.Number, len(net.h.Nodes))
}
