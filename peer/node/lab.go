package node

import "time"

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
