package fleet

import "time"

// NodeExample is the smallest set of operations that shows one anomaly.
type NodeExample struct {
	// Anomaly names the broken rule, such as duplicate-id or G1c.
	Anomaly string `json:"anomaly"`
	// Text explains why these operations cannot all be right. It has no final full stop.
	Text string `json:"text"`
	// BeyondMaelstrom is set if Maelstrom lacks the rule, and so may pass the node.
	BeyondMaelstrom bool `json:"beyond_maelstrom,omitempty"`
	// Operations are in the order in which they began.
	Operations []NodeOperation `json:"operations"`
}

// NodeOperation is one request of a client, and its result.
type NodeOperation struct {
	Client string `json:"client"`
	Node   int    `json:"node"`
	Name   string `json:"name"` // of the node
	// Text is the request and its answer in a few words, such as "read key 3 → 4".
	Text string `json:"text"`
	// Began and Ended are by Fleet.Now's clock. Without an answer, Ended is when the client stopped waiting.
	Began   time.Time   `json:"began"`
	Ended   time.Time   `json:"ended"`
	Outcome NodeOutcome `json:"outcome"`
	// Culprit marks the operation at which the anomaly shows. A replay opens there.
	Culprit bool `json:"culprit,omitempty"`
}

// NodeOutcome is what a client knows about the effect of its operation.
type NodeOutcome string

const (
	OutcomeOK      NodeOutcome = "ok"      // The node gave a valid answer.
	OutcomeFailed  NodeOutcome = "failed"  // The node answered with a definite error, so the operation had no effect.
	OutcomeUnknown NodeOutcome = "unknown" // The operation may take effect at any time after it began, or never.
)
