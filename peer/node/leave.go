package node

import (
	"errors"
	"fmt"
)

// UnsentError is returned by Close if no peer that stays is known to have the last messages that this node published.
type UnsentError struct {
	Messages int // how many
}

func (e *UnsentError) Error() string {
	return fmt.Sprintf("messages published that no other peer is known to have: %d", e.Messages)
}

// Close ends the node. First it waits, for two seconds at most, until a neighbor that stays has everything that this node
// published, or has taken from others. Then it says goodbye, closes every socket and waits for every goroutine, which takes
// about another second at most. The error is an *UnsentError if no neighbor is known to have all that was published. Close
// may be called again. With Config.Data it also syncs all that the node has, and fails with ErrNotSaved if it cannot.
//
// A node that has run for less than a second, or is SendOnly, relies only on a long-running peer, as Flush does. So programs
// that start, publish and close at the same time do not take each other for the mesh.
func (n *Node) Close() error {
	n.shell.Stop()
	var left int
	n.shell.AfterEnd(func() { left = n.sender.Unsent() })
	if left > 0 {
		if err := n.folder.LastSyncError(); err != nil {
			return errors.Join(&UnsentError{left}, err)
		}
		return &UnsentError{left}
	}
	return n.folder.LastSyncError()
}
