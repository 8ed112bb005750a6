package attempt

import (
	"time"

	"hearsay/peer/wire"
)

// A Delivery is a traced message that the MQTT server has sent to a client, or that a member of a consumer group has got.
type Delivery struct {
	Parent     wire.Context // the span of the message
	Start, End time.Time    // from its turn until the client had room for it; in a group, from its publication until the member got it

	MessageID string
	Topic     string
	Size      int // bytes of the payload
	ClientID  string
	QoS       int
	Group     string // the consumer group; empty for MQTT
}

// A Publication is a message of an MQTT client.
type Publication struct {
	Origin    wire.Origin
	Seq       uint64
	Transient bool
	ClientID  string
}
