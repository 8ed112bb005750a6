package node

import "hearsay/internal/core/log/crossing"

// From describes a message that crossed a bridge, as it was published at its original site. Its fields:
//
//	ID   string    // the ID at that site; it is the same if a bridge delivers the message twice
//	Name string    // the name of the peer that published it
//	Time time.Time // when it was published, by that site's clock
//	Key  string    // the idempotency key that its sender gave it
type From = crossing.From

// BridgeStatus is the status of a node's bridge to another site. The counters are totals since the bridge started.
type BridgeStatus struct {
	Name       string `json:"name"`                 // That of its consumer group
	State      string `json:"state"`                // connected, down, or standby while another peer holds the bridge
	Addr       string `json:"addr,omitempty"`       // The far end's address, while it is connected
	DownMS     int64  `json:"down_ms"`              // How long it has been down; 0 if it is not
	BehindMS   int64  `json:"behind_ms"`            // Age of the oldest message that it has taken, and that has yet to cross
	StuckMS    int64  `json:"stuck_ms"`             // How long a direction has made no progress although the far end accepts connections; 0 if neither is stuck
	LastError  string `json:"last_error,omitempty"` // Why it is down, or the connection's last refusal
	Sent       uint64 `json:"sent"`                 // Messages that the far end has taken
	Received   uint64 `json:"received"`             // Messages from the far end that were published here
	Duplicates uint64 `json:"duplicates"`           // Those that came again, and were dropped
	Looped     uint64 `json:"looped"`               // Messages that were kept from a site that they had left
	Refused    uint64 `json:"refused"`              // Messages that either end refused, and that were passed over
	Missed     uint64 `json:"missed"`               // Messages that were gone before they could cross, either way. An unknown number counts as one

	DeadLetters uint64 `json:"dead_letters"` // Refused events that were stored as dead letters
}
