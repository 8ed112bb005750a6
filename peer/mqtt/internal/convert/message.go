package convert

import (
	"encoding/base64"
	"fmt"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/crossing"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/correlation"
	"hearsay/peer/node"
)

const (
	// OwnLevel is the first level of the topics that peers use internally. A client may publish there only under ReplyTopics, to
	// answer a request.
	OwnLevel    = "$hearsay"
	ReplyTopics = OwnLevel + "/reply/"
)

// These message headers represent MQTT properties and state. They are stored with messages, so their names must never change.
const (
	headerContentType = "content-type"
	HeaderReplyTo     = "reply-to"
	headerCorrelation = correlation.Header
	headerUTF8        = "mqtt-utf8"
	HeaderQoS         = "mqtt-qos"    // "0" on a retained message of QoS 0, because the table of retained messages does not store the QoS
	HeaderClient      = "mqtt-client" // the hash of the publisher's client ID, if it is a bridge or has a No Local subscription
	HeaderTopic       = "mqtt-topic"  // on a part of a large payload: the topic of the whole message

	headerBytes          = "mqtt-bytes"    // the Payload Format Indicator is present and 0
	HeaderExpiry         = "mqtt-expiry"   // the seconds by which the Message Expiry Interval exceeds the message's TTL
	HeaderClientsReplyTo = "mqtt-reply-to" // a Response Topic that only MQTT subscribers get, because the ACL denies it to the publisher
	HeaderAfter          = "mqtt-after"    // on a will: the ID of a message of its client that must be delivered first
	HeaderShown          = "mqtt-shown"    // marks a message that this peer makes up for its own subscribers, and never publishes

	Traceparent = "traceparent"
	ownHeaders  = "mqtt-"
	userHeaders = "mqtt-user-" // the prefix that escapes a user property whose key is reserved
)

// PostOf converts a client's PUBLISH into a Post for the node.
func PostOf(p *packet.Packet) node.Post {
	post := node.Post{Topic: p.Topic, Text: p.Payload, Keep: p.Retain, Transient: p.QoS == 0}
	if strings.HasPrefix(p.Topic, ReplyTopics) {
		post.Transient = true
		post.Keep = false
	}
	add := func(key, value string) { post.Headers = append(post.Headers, node.Header{Key: key, Value: value}) }
	for _, property := range p.Properties {
		switch property.ID {
		case packet.ContentType:
			add(headerContentType, property.Text)
		case packet.ResponseTopic:
			add(HeaderReplyTo, property.Text)
		case packet.CorrelationData:
			add(headerCorrelation, base64.StdEncoding.EncodeToString([]byte(property.Text)))
		case packet.PayloadFormat:
			if property.Number == 1 {
				add(headerUTF8, "1")
			} else {
				add(headerBytes, "1")
			}
		case packet.UserProperty:
			add(headerKey(property.Key), property.Text)
		case packet.MessageExpiry:
			post.TTL = min(time.Duration(property.Number)*time.Second, wire.MaxTTL)
			if beyond := property.Number - uint32(post.TTL/time.Second); beyond > 0 {
				add(HeaderExpiry, fmt.Sprint(beyond))
			}
		}
	}
	if post.Keep && post.Transient {
		add(HeaderQoS, "0")
	}
	if post.Keep && len(post.Text) == 0 {
		post.TTL = 0 // A deletion does not expire.
	}
	return post
}

func headerKey(key string) string {
	if key == "" || key[0] == '$' || key == headerContentType || key == HeaderReplyTo || strings.HasPrefix(key, ownHeaders) {
		return userHeaders + key
	}
	return key
}

// ParentIn returns the span context from a message's traceparent header. It ignores a malformed header, as W3C Trace Context requires.
func ParentIn(headers []node.Header) wire.Context {
	for _, h := range headers {
		if h.Key != Traceparent {
			continue
		}
		if parent, err := wire.ParseContext(h.Value); err == nil {
			return parent
		}
	}
	return wire.Context{}
}

// Header returns the value of a message's first header with a key, or the empty string.
func Header(m *node.Message, key string) string { return values.Header(m.Headers, key) }

// QosOf returns the QoS of m: 0 if m was published as a transient message, and otherwise 1.
func QosOf(m *node.Message) byte {
	if m.Transient || (m.Kept || m.Current) && Header(m, HeaderQoS) == "0" {
		return 0
	}
	return 1
}

// AppendProperties converts a message's headers to MQTT properties, and appends them to list. It omits headers that would be protocol
// errors, because the client would close its connection.
func AppendProperties(list packet.Properties, headers []node.Header) packet.Properties {
	for _, h := range headers {
		p, ok := propertyOf(h)
		if _, repeated := list.Find(p.ID); ok && (!repeated || p.ID == packet.UserProperty) {
			list = append(list, p)
		}
	}
	return list
}

func propertyOf(h node.Header) (_ packet.Property, ok bool) {
	valid := packet.ValidText(h.Key) && packet.ValidText(h.Value)
	switch h.Key {
	case headerContentType:
		return packet.Property{ID: packet.ContentType, Text: h.Value}, valid
	case HeaderReplyTo, HeaderClientsReplyTo:
		return packet.Property{ID: packet.ResponseTopic, Text: h.Value}, valid && IsTopicName(h.Value)
	case headerCorrelation:
		data, err := base64.StdEncoding.DecodeString(h.Value)
		return packet.Property{ID: packet.CorrelationData, Text: string(data)}, err == nil
	case crossing.Header:
		return UserProperty(FromProperty, h.Value), valid
	case headerBytes:
		return packet.Property{ID: packet.PayloadFormat}, true
	case headerUTF8:
		return packet.Property{ID: packet.PayloadFormat, Number: 1}, true
	}
	key, escaped := strings.CutPrefix(h.Key, userHeaders)
	return packet.Property{ID: packet.UserProperty, Key: key, Text: h.Value}, valid && (escaped || !strings.HasPrefix(key, ownHeaders))
}

// IsLogged reports whether m was read from the log.
func IsLogged(m *node.Message) bool { return !m.Transient && !m.Current && m.Seq > 0 }

// AgeOf returns the age of m at the given time of the node's clock.
func AgeOf(m *node.Message, at time.Time) time.Duration { return m.TTL - m.TimeLeft(at) }

// IsTopicName reports whether text is not empty and has no wildcard.
func IsTopicName(text string) bool { return text != "" && !strings.ContainsAny(text, "+#") }
