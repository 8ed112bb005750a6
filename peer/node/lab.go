package node

import "time"

// This file gives the test lab (package hook) control over a node that Config does not offer, such as pausing it.
// The lab gets that control by implementing optional methods on its Network.

// starter is an optional interface of Config.Network. If the Network implements it, Start calls StartNode instead of starting the node.
// So the test lab can control a node that the user's code starts. StartNode must call Start again with a different Network.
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
