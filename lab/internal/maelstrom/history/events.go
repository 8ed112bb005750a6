package history

import (
	"time"

	"hearsay/lab/internal/fleet"
)

// These event kinds occur only in a fleet of Maelstrom nodes.
const (
	Lacks   fleet.Kind = "lacks"   // a read at Peer lacks Message, which Peer had acknowledged or listed before
	Refused fleet.Kind = "refused" // Peer answered the broadcast of Message with an error, or not in time
	Problem fleet.Kind = "problem" // Reason is the text of a fleet.NodeProblem

	Service  fleet.Kind = "service"  // a service was used for the first time; Peer is its number and Reason is its name
	Answered fleet.Kind = "answered" // Peer responded with Reason: an echo, an ID, or a changed counter value
	Added    fleet.Kind = "added"    // Peer acknowledged an add; Count is the sum of all acknowledged adds
)

// answerEvery is the minimum interval between events for one node's echoes or IDs. Responses to a user's request are always
// emitted.
const answerEvery = 100 * time.Millisecond

// Emit sends an event about a node to the watchers. A zero time means now.
func (h *History) Emit(n *Node, e fleet.Event) {
	if e.At.IsZero() {
		e.At = h.now()
	}
	e.Peer = n.Number
	e.Run = n.Run
	h.queue(e)
}

// Show emits a node's response as an event for the web page. It emits at most one per node every answerEvery, but
// always emits the response to a user's own request.
func (h *History) Show(n *Node, r *Request, answer string) {
	if r.ByHand || h.now().Sub(n.shownAt) >= answerEvery {
		n.shownAt = h.now()
		h.Emit(n, fleet.Event{Kind: Answered, Reason: answer})
	}
}
