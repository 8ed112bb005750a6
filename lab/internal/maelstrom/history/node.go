package history

import (
	"maps"
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
)

// Node is what the lab has observed of one node process, from its start to its end. A restart
// creates a new one.
type Node struct {
	fleet.Peer
	Ready   bool      // The node has answered init and topology.
	GivenUp bool      // The node did not start in time, and its input was closed.
	Failure error     // Why the node ended without an injected fault.
	Resumed time.Time // When the node was last resumed. Paused time does not count toward timeouts.
	Lines   int       // How many lines the node has written, excluding responses to clients.
	CutOff  bool      // A partition has dropped a message to the node.
	Silence Silence
	// Clue describes a key-value service's last response to the node, if that response could explain
	// a crash or a timeout. The node's next line clears it.
	Clue string
	// Glimpses has the value that the node last saw for each key of each key-value service.
	Glimpses map[string]Glimpse

	shownAt time.Time // When a response of the node was last emitted as an event.
}

// Running reports whether a node can take requests.
func (n *Node) Running() bool { return n.Alive && !n.Paused && n.Ready }

// Glimpse is the value of a key that a node last saw.
type Glimpse struct {
	Value string // an excerpt
	Stale bool
}

// StaleKey returns a key for which the node's last response from a service was stale, or "" if there is none.
func (n *Node) StaleKey() string {
	for _, key := range slices.Sorted(maps.Keys(n.Glimpses)) {
		if n.Glimpses[key].Stale {
			return key
		}
	}
	return ""
}
