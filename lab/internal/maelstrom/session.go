package maelstrom

import (
	"slices"
	"strconv"
)

// MaxClientsPerNode limits how many clients a scenario may give each node. The limit exists because the lab scans the
// clients for a free one before each operation.
const MaxClientsPerNode = 50

// session is one client. It talks to one node, and has at most one operation under way.
type session struct {
	name  string
	node  int // The number of its node.
	index int // Its place in Cluster.sessions. The first clients of all nodes come first, then the second ones.
}

// addSessions gives each node clients until it has perNode of them.
func (c *Cluster) addSessions(perNode int) {
	for len(c.sessions) < perNode*len(c.nodes) {
		s := c.newSession(len(c.sessions)%len(c.nodes) + 1)
		s.index = len(c.sessions)
		c.sessions = append(c.sessions, s)
	}
}

// newSession returns a client with an unused name. It gets no operations from the load unless it is in Cluster.sessions.
func (c *Cluster) newSession(node int) *session {
	return &session{name: c.newClientName(), node: node}
}

// newClientName returns an unused client name, such as c7. As in Maelstrom, each client has its own name and numbers
// its own messages. In the broadcast workload all clients are named c1, because nodes written for release 0.5.0 may
// rely on that.
func (c *Cluster) newClientName() string {
	if c.workload == Broadcast {
		return clientName
	}
	c.clientNames++
	return "c" + strconv.Itoa(c.clientNames)
}

// firstSession returns the node's first client. That client sends init, the lab's periodic reads, and the requests that
// a user enters by hand.
func (c *Cluster) firstSession(n *node) *session { return c.sessions[n.Number-1] }

func (c *Cluster) nodeOf(s *session) *node { return c.nodes[s.node-1] }

// isFree reports whether a client can start an operation.
func (c *Cluster) isFree(s *session) bool {
	n := c.nodeOf(s)
	return n.running() && !slices.ContainsFunc(n.pending, func(r *request) bool { return r.session == s && r.operation })
}
