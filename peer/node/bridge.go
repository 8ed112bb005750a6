package node

import "hearsay/internal/core/log/crossing"

// From describes a message that arrived over a bridge, as it was published at its original site. It has these fields:
//
//	ID   string    // the ID at that site; it is the same if a bridge delivers the message twice
//	Name string    // the name of the peer that published it
//	Time time.Time // when it was published, by that site's clock
//	Key  string    // the idempotency key that its sender gave it
type From = crossing.From

// BridgeStatus is the status of a node's bridge to another site. The counters are totals since the bridge started.
type BridgeStatus struct {
	Name       string `json:"name"`                 // The name of the consumer group in which the bridge stores its position. It is a valid value for --bridge-name
	State      string `json:"state"`                // The bridge's state: "connected", "down", or "standby" while another peer runs the bridge
	Addr       string `json:"addr,omitempty"`       // The remote broker's address, while the bridge is connected
	DownMS     int64  `json:"down_ms"`              // How long the bridge has been down, or 0
	BehindMS   int64  `json:"behind_ms"`            // Age of the oldest message that the bridge has read but not yet forwarded
	StuckMS    int64  `json:"stuck_ms"`             // How long either direction has made no progress although the remote broker accepts connections, or 0
	LastError  string `json:"last_error,omitempty"` // Why the bridge is down, or the last refusal on this connection
	Sent       uint64 `json:"sent"`                 // Messages that the remote broker has accepted
	Received   uint64 `json:"received"`             // Messages from the remote broker that were published at this site
	Duplicates uint64 `json:"duplicates"`           // Incoming messages that were dropped as duplicates
	Looped     uint64 `json:"looped"`               // Messages that were dropped to prevent a loop, because they had already passed through the destination site
	Refused    uint64 `json:"refused"`              // Messages that were skipped because either end refused them
	Missed     uint64 `json:"missed"`               // Messages that were lost before the bridge could forward them, in either direction. A gap of unknown size counts as one

	DeadLetters uint64 `json:"dead_letters"` // Refused messages that were published to a dead-letter topic

	SentBytes     uint64 `json:"sent_bytes"`     // Bytes that the bridge has written to its sockets, including TLS and WebSocket, but without the headers of TCP and IP
	ReceivedBytes uint64 `json:"received_bytes"` // Bytes that the bridge has read from its sockets, counted in the same way
}
