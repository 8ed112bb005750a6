package node

import "time"

// MQTTStatus is the status of a node's MQTT server. The counters are totals since the server started.
type MQTTStatus struct {
	Listeners   []string          `json:"listeners"`         // The addresses that the MQTT server listens on, such as tcp://127.0.0.1:1883
	Connections int               `json:"connections"`       // Connected clients
	Accepted    uint64            `json:"accepted"`          // Client connections that the MQTT server has accepted
	Received    uint64            `json:"received"`          // Messages that clients published here
	Delivered   uint64            `json:"delivered"`         // Messages sent to clients
	Missed      uint64            `json:"missed"`            // Messages that were lost before a client got them. A gap of unknown size counts as one
	Wills       uint64            `json:"wills"`             // Wills that this peer has published
	Duplicates  uint64            `json:"duplicates"`        // Messages from other sites' bridges that were dropped as duplicates
	Looped      uint64            `json:"looped"`            // Messages that were dropped to prevent a loop, because they had already passed through the destination site
	Refused     map[string]uint64 `json:"refused,omitempty"` // How often the server refused a client's request or disconnected a client, by reason
	Clients     []MQTTClient      `json:"clients"`           // One entry for each connected MQTT client, sorted by client ID. Only the first 100 are listed

	KnownLosses uint64 `json:"known_losses"` // The part of missed that is certainly lost. The rest are gaps in which perhaps nothing was lost
}

// MQTTClient is a connected MQTT client.
type MQTTClient struct {
	ID         string `json:"id"`             // The client ID
	User       string `json:"user,omitempty"` // The client's user name
	Addr       string `json:"addr"`           // The client's address
	Transport  string `json:"transport"`      // The client's transport: tcp, tls, ws or wss
	Protocol   string `json:"protocol"`       // The client's MQTT version: 3.1, 3.1.1 or 5
	Persistent bool   `json:"persistent"`     // True if the client's session outlasts its connection
	SinceMS    int64  `json:"since_ms"`       // The connection's age
	Filters    int    `json:"filters"`        // Number of the client's topic filters
	Received   uint64 `json:"received"`       // Messages received from the client
	Delivered  uint64 `json:"delivered"`      // Messages sent to the client
}

// ExtendStatus registers a function that can add to the result of every later [Node.Status] call. It is for servers that are
// built on the node. The function runs on the node's event loop, so it must not block or call the node's methods.
func (n *Node) ExtendStatus(add func(*Status)) {
	n.shell.Tell(func(time.Time) { n.extensions = append(n.extensions, add) })
}
