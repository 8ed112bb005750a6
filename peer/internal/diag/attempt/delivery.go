package attempt

import (
	"time"

	"hearsay/internal/core/wire"
)

// A Delivery describes, for a span, how a traced message was delivered to an MQTT client or to a
// member of a consumer group.
type Delivery struct {
	Parent wire.Context // the span of the message
	// Start and End bound the time that the message waited. For MQTT, it waited from reaching the
	// head of the client's queue until the client had room for it. For a consumer group, it waited
	// from its publication until the member received it.
	Start, End time.Time

	MessageID string
	Topic     string
	Size      int // bytes of the payload
	ClientID  string
	QoS       int
	Group     string // the consumer group; empty for MQTT
}

// A Publication identifies a message that an MQTT client has published.
type Publication struct {
	Origin    wire.Origin
	Seq       uint64
	Transient bool
	ClientID  string
}
