package bridging

import (
	"fmt"

	"hearsay/internal/core/mqtt/packet"
)

// These reason codes come only from other brokers. A hearsay peer never sends them (MQTT 5, section 2.4).
const (
	serverBusy         packet.Reason = 0x89
	rateTooHigh        packet.Reason = 0x96
	retainNotSupported packet.Reason = 0x9A
	qosNotSupported    packet.Reason = 0x9B
	useAnotherServer   packet.Reason = 0x9C
	serverMoved        packet.Reason = 0x9D
)

// Banned is MQTT's reason code "banned". A peer sends it to a bridge of a release that is too old.
const Banned packet.Reason = 0x8A

// ConnectAgain is MQTT's reason code "maximum connect time". A peer sends it to make a bridge reconnect immediately.
const ConnectAgain packet.Reason = 0xA0

// Shuns reports whether a bridge should avoid the server that has disconnected it with reason r.
// If so, the bridge tries its other addresses first when it reconnects.
func Shuns(r packet.Reason) bool {
	return r != packet.TakenOver && r != packet.KeepAliveTimeout && r != ConnectAgain && !objectsToPacket(r)
}

// objectsToPacket reports whether reason r blames a packet that the bridge sent. A DISCONNECT does not say which packet.
func objectsToPacket(r packet.Reason) bool {
	return r == packet.Malformed || r == packet.ProtocolError || namesMessageFault(r)
}

// namesMessageFault reports whether reason r is a fault of the message itself, which a retry cannot fix.
func namesMessageFault(r packet.Reason) bool {
	switch r {
	case packet.NotAuthorized, packet.BadTopic, packet.TooLarge, packet.BadPayloadFormat, retainNotSupported, qosNotSupported:
		return true
	}
	return false
}

// isPermanent reports whether a PUBACK with error reason r rejects its message permanently. A hearsay peer closes the
// connection on any temporary problem, so all its refusals are permanent.
func isPermanent(r packet.Reason, far FarEnd) bool { return far.Hearsay || namesMessageFault(r) }

// Ending describes how a connection ended. The zero value means a network failure, or a cause at this site.
type Ending struct {
	Closed     bool          // the far end has closed the connection
	Reason     packet.Reason // Reason is the code in the far end's DISCONNECT, or 0 if it sent none.
	Unanswered bool          // a message has missed its deadline
}

// mayConcernMessage reports whether a message in flight may have caused the disconnect.
// A hearsay peer rejects a bad message with a PUBACK, and disconnects for it only if it cannot read the packet.
// Other brokers may just disconnect, with almost any reason code or with none.
func (e Ending) mayConcernMessage(far FarEnd) bool {
	if far.Hearsay {
		return objectsToPacket(e.Reason)
	}
	switch e.Reason {
	case packet.TakenOver, packet.ShuttingDown, packet.KeepAliveTimeout, ConnectAgain:
		return false
	}
	return e.Closed || e.Unanswered
}

// NeedsMQTT5 is the remedy for a broker that speaks only an earlier version of MQTT.
const NeedsMQTT5 = "the bridge needs MQTT 5, so upgrade that broker or use another"

var meanings = map[packet.Reason]string{
	packet.Success:          "it gives no reason",
	packet.Malformed:        "it cannot read the packet",
	packet.BadVersion:       "it does not speak MQTT 5: " + NeedsMQTT5,
	packet.BadClientID:      "it does not accept the client ID (--bridge-id)",
	packet.BadPassword:      "the user or the password is wrong (--bridge-user, --bridge-password-file)",
	packet.NotAuthorized:    "the far end's ACL does not allow that",
	packet.Unavailable:      "it is not ready",
	serverBusy:              "it is busy",
	Banned:                  "it has banned this client",
	packet.ShuttingDown:     "it is stopping",
	packet.KeepAliveTimeout: "its keep-alive timeout has expired",
	packet.TakenOver:        "another connection has the same client ID: give each site its own --bridge-id, give all peers of a site the same addresses or --bridge-name, or repair this site's partition",
	ConnectAgain:            "it wants a new connection",
	packet.BadFilter:        "it does not accept the filter",
	packet.BadTopic:         "it does not accept the topic",
	packet.TooLarge:         "the message is too large",
	rateTooHigh:             "the message rate is too high",
	packet.QuotaExceeded:    "a quota is used up",
	packet.BadPayloadFormat: "the payload is not the UTF-8 that it claims to be",
	retainNotSupported:      "it has no retained messages",
	useAnotherServer:        "another server is to be used for now",
	serverMoved:             "it has moved",
}

// Explain returns a readable description of the reason code in a packet from the remote broker.
func Explain(kind packet.Type, r packet.Reason, properties packet.Properties) string {
	if kind == packet.Connack && r == packet.NotAuthorized { // Mosquitto reports a wrong password with this code.
		r = packet.BadPassword
	}
	text, known := meanings[r]
	if !known {
		text = fmt.Sprintf("its reason code is %#x", byte(r))
	}
	if own, given := properties.Find(packet.ReasonString); given {
		text += fmt.Sprintf("; it says %.200q", own.Text)
	}
	if other, given := properties.Find(packet.ServerReference); given {
		text += fmt.Sprintf("; it redirects to %.200q: if you trust that server, name it in --bridge", other.Text)
	}
	return text
}
