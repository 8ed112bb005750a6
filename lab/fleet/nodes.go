package fleet

import "time"

// NodeReport is what the lab, as their network and their client, has seen of nodes that speak Maelstrom's protocol.
type NodeReport struct {
	Command  string `json:"command"`
	Topology string `json:"topology"`
	// Workload is empty in a verdict of release 0.5.0, which had only broadcast.
	Workload string `json:"workload,omitempty"`
	// Names are those of the nodes, in the order of their numbers: n0 is 1. Release 0.5.0 wrote none, and called that node n1.
	Names []string `json:"names,omitempty"`

	Operations int `json:"operations" says:"requests of the clients, without the lab's own reads"`
	Succeeded  int `json:"succeeded" says:"operations that got a valid answer"`
	Unanswered int `json:"unanswered" says:"requests that got no answer in time"`
	Wrong      int `json:"wrong" says:"echoes, IDs or final sums that are wrong"`
	// Planned is how many operations the clients of a scenario make on average, if the nodes and the machine keep up.
	Planned int `json:"planned,omitempty"`
	// PerOperation and Stable are Maelstrom's figures. Without the clients of a scenario they are negative and nil.
	PerOperation float64          `json:"msgs_per_op" says:"messages between nodes for each operation"`
	Stable       *StableLatencies `json:"stable_latencies,omitempty"`

	Broadcasts   int     `json:"broadcasts" says:"values that the lab gave to a node"`
	Refused      int     `json:"refused" says:"broadcasts that a node answered with an error"`
	Invented     int     `json:"invented" says:"values in a read that were never broadcast"`
	Messages     int     `json:"messages" says:"sent between nodes, replies included"`
	PerBroadcast float64 `json:"messages_per_broadcast" says:"messages between nodes for each broadcast"` // negative without one
	Bytes        int     `json:"message_bytes" says:"in the messages between nodes"`
	Dropped      int     `json:"dropped" says:"messages that a fault or a limit dropped"`
	Duplicates   int     `json:"duplicates" says:"times that a message brought a value to a node again"`
	Unrecognized int     `json:"unrecognized" says:"deliveries that only a read showed, and no message"`

	// StalledMS is for how long the lab waited for the machine, of the ElapsedMS since the first operation.
	StalledMS float64 `json:"stalled_ms"`
	ElapsedMS float64 `json:"elapsed_ms"`
	// SlowMachine says that a scenario has failed in a way that those stalls can explain.
	SlowMachine bool `json:"slow_machine,omitempty"`

	Types    map[string]int `json:"types"` // Messages by the type of their body
	Problems []NodeProblem  `json:"problems"`
	Services []NodeService  `json:"services,omitempty"` // those that a node has used
	// FirstFailure is nil unless a scenario has failed at a moment that is known.
	FirstFailure *NodeFailure `json:"first_failure,omitempty"`
	// Examples has the smallest example of each anomaly that a judge has found.
	Examples []NodeExample `json:"examples,omitempty"`
	// Began is when a scenario began, by Fleet.Now's clock. The times that the lab prints count from it.
	Began time.Time `json:"began,omitzero"`
}

// NodeProblem is one kind of trouble with one node.
type NodeProblem struct {
	Node  int       `json:"node"`
	Name  string    `json:"name,omitempty"`
	Run   int       `json:"run"`         // the last in which it happened
	At    time.Time `json:"at,omitzero"` // when it first did in that run
	Kind  string    `json:"kind"`
	Text  string    `json:"text"` // names the node, the cause and the remedy
	Count int       `json:"count"`
	Fails bool      `json:"fails"` // it fails a scenario; the others are notes

	Stderr []string `json:"stderr,omitempty"` // the last lines of a node that has ended
}

// NodeFailure is a moment at which a node was wrong.
type NodeFailure struct {
	At   time.Time `json:"at"` // by Fleet.Now's clock
	Node int       `json:"node"`
	Name string    `json:"name"`
	Text string    `json:"text"`
}

// NodeService is a key-value store that the lab runs for the nodes.
type NodeService struct {
	Number     int    `json:"number"` // above those of all nodes
	Name       string `json:"name"`
	Requests   int    `json:"requests"`
	StaleReads int    `json:"stale_reads"`
}

// StableLatencies are quantiles of the time from a value's acknowledgement to the last read that lacked it.
type StableLatencies struct {
	P50MS float64 `json:"p50_ms" says:"until no read lacks a value: half of the values"`
	P95MS float64 `json:"p95_ms" says:"until no read lacks a value: 95 % of the values"`
	P99MS float64 `json:"p99_ms" says:"until no read lacks a value: 99 % of the values"`
	MaxMS float64 `json:"max_ms" says:"until no read lacks a value: the slowest value"`
	// Values is how many values these are of. One that the last read lacks has no stable latency.
	Values int `json:"values,omitempty"`
	// Slowest is the last read that lacked the slowest value. It is nil if no read lacked one.
	Slowest *NodeFailure `json:"slowest,omitempty"`
}
