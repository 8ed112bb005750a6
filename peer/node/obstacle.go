package node

import (
	"context"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/loop"
)

// explainWithin is how long a call whose deadline has passed waits for the loop to say why.
const explainWithin = 100 * time.Millisecond

// obstacle says what keeps this peer from having a link, with the remedy. It is empty if the peer has one, or has seen nothing
// wrong. The loop calls it.
func (n *Node) obstacle() string {
	if n.company.links > 0 {
		return ""
	}
	var first string
	for _, f := range n.whyAlone() {
		// A peer that was reached says more than an address at which none runs.
		if f.Level == doctor.Problem && (first == "" || f.Cause == doctor.OtherKey) {
			first = f.Text + "; " + f.Remedy
		}
	}
	return first
}

// obstacleToResponders is obstacle for a request. A peer with links still misses a responder whose own peer lacks the key.
func (n *Node) obstacleToResponders() string {
	if n.company.links == 0 {
		return n.obstacle()
	}
	for _, f := range n.sightings() {
		if f.Cause == doctor.OtherKey {
			return "check that a responder listens in this mesh, or allow more time; a peer is outside the mesh: " + f.Text + "; " + f.Remedy
		}
	}
	return ""
}

// whyNoLink is obstacle for callers off the loop.
func (n *Node) whyNoLink() string { return n.askLoop(n.obstacle) }

// askLoop returns what why says on the loop, or "" if the loop is too busy.
func (n *Node) askLoop(why func() string) string {
	ctx, cancel := context.WithTimeout(context.Background(), explainWithin)
	defer cancel()
	text, _ := loop.Ask(ctx, n.shell.Loop, func(time.Time) string { return why() }) // without an answer there is nothing to add
	return text
}
