package workload

import (
	"math/rand/v2"
	"time"

	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
)

// Asker is how an Interactive workload reaches the nodes.
type Asker interface {
	// Now returns the network's time.
	Now() time.Time
	// Rand returns the source of all random choices, so that a seed repeats a run.
	Rand() *rand.Rand
	// Ask sends a request to a client's node.
	Ask(s *history.Session, q Question) *history.Request
	// ReadSoon resets the backoff of a node's periodic reads.
	ReadSoon(n *history.Node)
	// LastID returns the ID of the latest request.
	LastID() int
	// IsFinal reports whether the request with this ID was sent after the final reads had begun.
	IsFinal(id int) bool
}

// Question is one request of an Interactive workload.
type Question struct {
	Body protocol.Body
	// Field names the one additional field that the response must have. It may be empty.
	Field string
	// Check judges a well-formed response. It returns a description for a waiting user, or an error
	// if the response is wrong.
	Check func(n *history.Node, r *history.Request, l *protocol.Line) (string, error)
	// OnError is called for an error response, before OnFailure. It may be nil.
	OnError func(definite bool)
	// OnFailure is called if the request ends without an acknowledgement. It may be nil.
	OnFailure func(r *history.Request)
}
