package attempt

import (
	"time"

	"hearsay/internal/core/wire"
)

// A Delivery is a traced message that the MQTT server has sent to a client, or that a member of a consumer group has got.
type Delivery struct {
	Parent wire.Context // the span of the message
	// For MQTT, Start is when the message was next in line, and End is when the client had room for it. For a consumer group,
	// Start is the publication, and End is when the member received the message.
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
