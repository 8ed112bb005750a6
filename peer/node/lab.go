package node

import (
	"time"

	"hearsay/peer/wire"
)

// This file has what package hook needs of a node beyond Config. A Network offers it by further methods.

// starter is a Network that starts the node itself, so that a lab holds a node which a user's code starts. StartNode calls
// Start with another Network.
type starter interface {
	StartNode(cfg Config, pause func(n *Node, until <-chan struct{}) bool) (*Node, error)
}

// pause stops the node's loop until the channel or the node is closed. It returns once the loop has stopped, and reports false
// if the node has ended.
func pause(n *Node, until <-chan struct{}) bool {
	stopped := make(chan struct{})
	n.shell.Tell(func(time.Time) {
		close(stopped)
		select {
		case <-until:
		case <-n.shell.Stopping():
		}
	})
	select {
	case <-stopped:
		return true
	case <-n.shell.Done():
		return false
	}
}

// gate is an accepted connection that needs to know who dialled it. With a key, only the node can read that.
type gate interface {
	// Admit reports whether the node may answer.
	Admit(*wire.Hello) bool
}

// admits shows the first frame of a connection to its gate, if it has one.
func (c *conn) admits(frames []byte) bool {
	if c.gate == nil {
		return true
	}
	var f wire.Frame
	if used, err := wire.Decode(frames, &f); used == 0 || err != nil {
		return true // there is more to come, or the core finds the same error
	}
	g := c.gate
	c.gate = nil
	hello, ok := f.Control.(*wire.Hello)
	return !ok || g.Admit(hello)
}

// turnAway closes a connection without an answer, as if the network had lost its first frame.
func (n *Node) turnAway(now time.Time, c *conn) {
	delete(n.conns, c.id)
	c.flush(true)
	n.shell.Mesh.Closed(now, c.id, wire.ReasonTimeout)
}
