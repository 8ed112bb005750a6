package fleet

// NodeReport is what the lab, as their network and their client, has seen of nodes that speak Maelstrom's protocol.
type NodeReport struct {
	Command  string `json:"command"`
	Topology string `json:"topology"`

	Broadcasts   int     `json:"broadcasts" says:"values that the lab gave to a node"`
	Refused      int     `json:"refused" says:"broadcasts that a node answered with an error"`
	Invented     int     `json:"invented" says:"values in a read that were never broadcast"`
	Messages     int     `json:"messages" says:"sent between nodes, replies included"`
	PerBroadcast float64 `json:"messages_per_broadcast" says:"messages between nodes for each broadcast"` // negative without one
	Bytes        int     `json:"message_bytes" says:"in the messages between nodes"`
	Dropped      int     `json:"dropped" says:"messages that a fault or a limit dropped"`
	Duplicates   int     `json:"duplicates" says:"times that a message brought a value to a node again"`
	Unrecognized int     `json:"unrecognized" says:"deliveries that only a read showed, and no message"`

	// StalledMS is for how long the lab waited for the machine, of the ElapsedMS since the first broadcast.
	StalledMS float64 `json:"stalled_ms"`
	ElapsedMS float64 `json:"elapsed_ms"`
	// SlowMachine says that a scenario has failed in a way that those stalls can explain.
	SlowMachine bool `json:"slow_machine,omitempty"`

	Types    map[string]int `json:"types"` // Messages by the type of their body
	Problems []NodeProblem  `json:"problems"`
}

// NodeProblem is one kind of trouble with one node.
type NodeProblem struct {
	Node  int    `json:"node"`
	Run   int    `json:"run"` // the last in which it happened
	Kind  string `json:"kind"`
	Text  string `json:"text"` // names the node, the cause and the remedy
	Count int    `json:"count"`
	Fails bool   `json:"fails"` // it fails a scenario; the others are notes

	Stderr []string `json:"stderr,omitempty"` // the last lines of a node that has ended
}
