package node

import "time"

// MQTTStatus is that of the MQTT server of a node. Counts are since its start.
type MQTTStatus struct {
	Listeners   []string `json:"listeners"` // such as tcp://127.0.0.1:1883
	Connections int      `json:"connections"`
	Accepted    uint64   `json:"accepted"`  // connections
	Received    uint64   `json:"received"`  // messages that clients published
	Delivered   uint64   `json:"delivered"` // messages sent to clients
	Missed      uint64   `json:"missed"`    // messages that were gone before a client got them; an unknown number counts as one
	Wills       uint64   `json:"wills"`     // that were published here
	// Refused counts connections, messages and filters that were refused, and clients that were disconnected, by reason.
	Refused map[string]uint64 `json:"refused,omitempty"`
	// Clients are the first 100 of Connections, by ID.
	Clients []MQTTClient `json:"clients"`
}

// MQTTClient is a connected MQTT client.
type MQTTClient struct {
	ID         string `json:"id"`
	User       string `json:"user,omitempty"`
	Addr       string `json:"addr"`
	Transport  string `json:"transport"` // tcp, tls, ws or wss
	Protocol   string `json:"protocol"`  // 3.1, 3.1.1 or 5
	Persistent bool   `json:"persistent"`
	SinceMS    int64  `json:"since_ms"` // the age of its connection
	Filters    int    `json:"filters"`
	Received   uint64 `json:"received"`
	Delivered  uint64 `json:"delivered"`
}

// ExtendStatus has a server that is built on the node add to every later [Node.Status]. The function runs on the node's loop, so
// it must neither block nor call the node.
func (n *Node) ExtendStatus(add func(*Status)) {
	n.tell(func(time.Time) { n.extensions = append(n.extensions, add) })
}
