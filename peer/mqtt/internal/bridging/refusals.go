package bridging

import (
	"fmt"

	"hearsay/peer/mqtt/internal/packet"
)

// Reasons that only other brokers give (MQTT 5, section 2.4).
const (
	serverBusy         packet.Reason = 0x89
	banned             packet.Reason = 0x8A
	rateTooHigh        packet.Reason = 0x96
	retainNotSupported packet.Reason = 0x9A
	qosNotSupported    packet.Reason = 0x9B
)

// ConnectAgain is MQTT's "maximum connect time". A peer gives it to a bridge that is to return at once.
const ConnectAgain packet.Reason = 0xA0

// Shuns reports whether a bridge that is sent away for a reason tries its other addresses first.
func Shuns(r packet.Reason) bool {
	return r != packet.TakenOver && r != packet.KeepAliveTimeout && r != ConnectAgain && !BlamesMessage(r)
}

// BlamesMessage reports whether a reason can be a lasting verdict on one message.
func BlamesMessage(r packet.Reason) bool {
	switch r {
	case packet.Malformed, packet.ProtocolError, packet.NotAuthorized, packet.BadTopic, packet.TooLarge, packet.BadPayloadFormat,
		retainNotSupported, qosNotSupported:
		return true
	}
	return false
}

// Lasts reports whether a refusal in PUBACK would come again, so that its message is passed over. Any other ends the connection, and
// the message is sent again. A quota lasts only for a retained message: a full table stays full, and a later comparison brings the value.
func Lasts(r packet.Reason, retained bool) bool {
	return BlamesMessage(r) || r == packet.Unacceptable || r == packet.QuotaExceeded && retained
}

var meanings = map[packet.Reason]string{
	packet.Success:          "it gives no reason",
	packet.Malformed:        "it cannot read the packet",
	packet.BadVersion:       "it does not speak MQTT 5",
	packet.BadClientID:      "it does not take the client ID (--bridge-id)",
	packet.BadPassword:      "the user or the password is wrong (--bridge-user, --bridge-password-file)",
	packet.NotAuthorized:    "its ACL does not allow that",
	packet.Unavailable:      "it is not ready",
	serverBusy:              "it is busy",
	banned:                  "it has banned this client",
	packet.ShuttingDown:     "it is stopping",
	packet.KeepAliveTimeout: "it has got nothing for too long",
	packet.TakenOver:        "another connection has the same client ID: give each site its own --bridge-id, and all peers of one the same addresses, or mend this site's partition",
	ConnectAgain:            "it wants a new connection",
	packet.BadFilter:        "it does not take the filter",
	packet.BadTopic:         "it does not take the topic",
	packet.TooLarge:         "the message is too large",
	rateTooHigh:             "the messages come too fast",
	packet.QuotaExceeded:    "a quota is used up",
	packet.BadPayloadFormat: "the payload is not the UTF-8 that it claims to be",
	retainNotSupported:      "it has no retained messages",
}

// Explain puts the reason of the far end's packet into words.
func Explain(kind packet.Type, r packet.Reason, properties packet.Properties) string {
	if kind == packet.Connack && r == packet.NotAuthorized { // as Mosquitto says it
		r = packet.BadPassword
	}
	text, known := meanings[r]
	if !known {
		text = fmt.Sprintf("its reason code is %#x", byte(r))
	}
	if own, given := properties.Find(packet.ReasonString); given {
		text += fmt.Sprintf("; it says %.200q", own.Text)
	}
	return text
}
