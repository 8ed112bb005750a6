package fleet

import "time"

// NodeExample is a counterexample: the smallest set of client operations that shows one anomaly in a Maelstrom node.
type NodeExample struct {
	// Anomaly names the broken rule, such as duplicate-id or G1c.
	Anomaly string `json:"anomaly"`
	// Text explains why these operations cannot all be right. It has no final full stop.
	Text string `json:"text"`
	// BeyondMaelstrom is true if the real Maelstrom does not check this rule, so the node might pass there.
	BeyondMaelstrom bool `json:"beyond_maelstrom,omitempty"`
	// Operations are in the order in which they began.
	Operations []NodeOperation `json:"operations"`
	// Faults lists the faults that led to the anomaly, in the order in which they happened. Only lin-kv has them.
	Faults []NodeFault `json:"faults,omitempty"`
}

// NodeFault is a change to the nodes or to their network.
type NodeFault struct {
	At   time.Time `json:"at"` // It is on the clock of Fleet.Now.
	Text string    `json:"text"`
}

// NodeOperation is one request of a client, and its result.
type NodeOperation struct {
	Client string `json:"client"`
	Node   int    `json:"node"`
	Name   string `json:"name"` // The name of the node, such as n0.
	// Text is the request and its answer in a few words, such as "read key 3 → 4".
	Text string `json:"text"`
	// Began and Ended are times on the clock of Fleet.Now. If there was no response, Ended is when the client stopped
	// waiting.
	Began   time.Time   `json:"began"`
	Ended   time.Time   `json:"ended"`
	Outcome NodeOutcome `json:"outcome"`
	// Culprit marks the operation that reveals the anomaly.
	Culprit bool `json:"culprit,omitempty"`
}

// NodeOutcome is what a client knows about the effect of its operation.
type NodeOutcome string

const (
	OutcomeOK      NodeOutcome = "ok"      // The node gave a valid answer.
	OutcomeFailed  NodeOutcome = "failed"  // The node answered with a definite error, so the operation had no effect.
	OutcomeUnknown NodeOutcome = "unknown" // The operation may take effect at any time after it began, or never.
)
