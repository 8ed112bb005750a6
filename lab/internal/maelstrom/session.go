package maelstrom

import (
	"slices"
	"strconv"
)

// MaxClientsPerNode bounds how many clients a scenario gives each node, since the lab searches them for each operation.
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

// newClientName returns an unused name. In Maelstrom each client has its own, so a msg_id alone is not unique. Broadcast is the
// exception, because release 0.5.0 promised its nodes that all requests come from c1.
func (c *Cluster) newClientName() string {
	if c.workload == Broadcast {
		return clientName
	}
	c.clientNames++
	return "c" + strconv.Itoa(c.clientNames)
}

// firstSession is the client that sends a node init, the lab's own reads and a person's requests.
func (c *Cluster) firstSession(n *node) *session { return c.sessions[n.Number-1] }

func (c *Cluster) nodeOf(s *session) *node { return c.nodes[s.node-1] }

// isFree reports whether a client can start an operation.
func (c *Cluster) isFree(s *session) bool {
	n := c.nodeOf(s)
	return n.running() && !slices.ContainsFunc(n.pending, func(r *request) bool { return r.session == s && r.operation })
}
