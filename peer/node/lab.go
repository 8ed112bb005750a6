package node

import "time"

// This file lets package hook control a node in ways that Config does not offer. It does so through optional methods of a
// Network.

// starter is a Network that takes over starting the node. It lets a lab control a node that the user's code starts. StartNode
// must call Start again with a different Network.
type starter interface {
	StartNode(cfg Config, pause func(n *Node, until <-chan struct{}) bool) (*Node, error)
}

// pause blocks the node's event loop until the channel is closed or the node is closed. It returns as soon as the loop is
// blocked. It reports false if the node has already stopped.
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
