package workload

import (
	"encoding/json"
	"math/rand/v2"
	"time"

	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
)

// Client is how a Driver reaches the nodes.
type Client interface {
	// Now returns the network's time.
	Now() time.Time
	// Awake returns the network's time minus the stalls of the host. Use it for deadlines.
	Awake() time.Time
	// Rand returns the source of all random choices, so that a seed repeats a run.
	Rand() *rand.Rand

	// Sessions returns the clients that take turns. The first client of node n has the index n-1.
	Sessions() []*history.Session
	// NewSession returns a further client, which gets no turns.
	NewSession(node int) *history.Session
	// NewClientName returns an unused name for a client.
	NewClientName() string
	// IsFree reports whether a client can start an operation.
	IsFree(s *history.Session) bool
	// SkipTurn delays the next turn, so that an extra operation does not raise the rate.
	SkipTurn()

	// Begin starts an operation of a client whose node is running.
	Begin(s *history.Session) *history.Operation
	// BeginUncounted starts an operation that the report's figures leave out.
	BeginUncounted(s *history.Session) *history.Operation
	// Call sends one request. The operation ends when a call fails, or when no further call follows.
	Call(op *history.Operation, q Call)
}

// Call is one request of an operation.
type Call struct {
	Body protocol.Body
	// Field names the one field that the response must have in addition to type, in_reply_to and msg_id. It may be
	// empty.
	Field string
	// Parse decodes and records the value of the response's field. If the value is malformed, parse records nothing,
	// and returns advice for the node's author.
	Parse func(field json.RawMessage) (remedy string)
	// Then runs after a valid answer, and may make the operation's next call. It may be nil.
	Then func()
	// Normal lists the error codes that are legitimate responses to this request. An example is error 22 for a
	// compare-and-set whose expected value does not match.
	Normal []int
}
