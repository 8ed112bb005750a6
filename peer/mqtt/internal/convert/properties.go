package convert

import (
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/node"
)

// These are the names of the MQTT user properties that bridges use.
// A message for a third-party broker gets only FromProperty, MissedProperty and LateProperty.
const (
	SiteProperty    = "hearsay-site"    // In CONNECT and CONNACK: the name of the sender's site. If the site has several names, CONNECT lists them all.
	SessionProperty = "hearsay-session" // In CONNACK: a number that changes when the session is new, or another site has used it.
	RepairsProperty = "hearsay-repairs" // In CONNECT: the bridge's site repairs outdated values itself; see gate/outdated.go. A peer refuses a bridge without it.
	RepliesProperty = "hearsay-replies" // In CONNECT and CONNACK: this end returns and accepts the replies to requests; see gate/replies.go.
	FromProperty    = "hearsay-from"    // The message's original publisher, and the sites that it has passed through.
	TraceProperty   = "hearsay-trace"   // The span that published the message at the previous site.
	CurrentProperty = "hearsay-current" // Marks a retained message that is resent after connecting, and is not a new write.
	EscapedProperty = "hearsay-header"  // A header that is not valid MQTT text, as URL-encoded KEY=VALUE.
	ClockProperty   = "hearsay-clock"   // In CONNECT, CONNACK and notices: a reading of the sender's clock; see bridging.Clock.
	ExpiresProperty = "hearsay-expires" // When a message expires, on that clock.

	// NoticeTopic is the topic of a PUBLISH that only tells the other site how many messages were lost, in MissedProperty,
	// or the time, in ClockProperty.
	// The receiving site does not deliver it to subscribers.
	NoticeTopic = OwnLevel + "/missed"
)

// LineageProperty is a user property that identifies a bridge's data folder and its runs; see package lineage.
// In CONNECT, it describes the connecting bridge.
// In CONNACK, it describes the last bridge that acknowledged a message in this session.
const LineageProperty = "hearsay-lineage"

// MissedProperty is the user property that tells an MQTT 5 client how many messages it has missed. Its value is a number, or
// "unknown".
const MissedProperty = "hearsay-missed"

// LateProperty is the user property that marks a message which was delayed while its publishing peer was off or isolated, or which
// the client may have received before. Its value is the estimated time of publication.
const LateProperty = "hearsay-late"

// ResponderProperty is the user property that names the peer whose responder has sent a failure notice.
const ResponderProperty = "hearsay-responder"

// LateMark returns the LateProperty of m.
func LateMark(m *node.Message) packet.Property {
	return UserProperty(LateProperty, m.Published.UTC().Format(time.RFC3339Nano))
}

// UserProperty returns an MQTT user property.
func UserProperty(key, text string) packet.Property {
	return packet.Property{ID: packet.UserProperty, Key: key, Text: text}
}

// UserText returns the value of the first user property with the given key, or "".
func UserText(list packet.Properties, key string) string {
	for _, p := range list {
		if p.ID == packet.UserProperty && p.Key == key {
			return p.Text
		}
	}
	return ""
}
