package mqtt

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
	// ownLevel is the first level of the topics that peers use internally. A client may publish there only under replyTopics, to
	// answer a request.
	ownLevel    = "$hearsay"
	replyTopics = ownLevel + "/reply/"
)

// These message headers represent MQTT properties and state. They are stored with messages, so their names must never change.
const (
	headerContentType = "content-type"
	headerReplyTo     = "reply-to"
	headerCorrelation = correlation.Header
	headerUTF8        = "mqtt-utf8"
	headerQoS         = "mqtt-qos"    // "0" on a retained message of QoS 0, because the table of retained messages does not store the QoS
	headerClient      = "mqtt-client" // the hash of the publisher's client ID, if it is a bridge or has a No Local subscription
	headerTopic       = "mqtt-topic"  // on a part of a large payload: the topic of the whole message

	headerBytes          = "mqtt-bytes"    // the Payload Format Indicator is present and 0
	headerExpiry         = "mqtt-expiry"   // the seconds by which the Message Expiry Interval exceeds the message's TTL
	headerClientsReplyTo = "mqtt-reply-to" // a Response Topic that only MQTT subscribers get, because the ACL denies it to the publisher
	headerAfter          = "mqtt-after"    // on a will: the ID of a message of its client that must be delivered first
	headerShown          = "mqtt-shown"    // marks a message that this peer makes up for its own subscribers, and never publishes

	traceparent = "traceparent"
	ownHeaders  = "mqtt-"
	userHeaders = "mqtt-user-" // the prefix that escapes a user property whose key is reserved
)

// postOf converts a client's PUBLISH into a Post for the node.
func postOf(p *packet.Packet) node.Post {
	post := node.Post{Topic: p.Topic, Text: p.Payload, Keep: p.Retain, Transient: p.QoS == 0}
	if strings.HasPrefix(p.Topic, replyTopics) {
		post.Transient = true
		post.Keep = false
	}
	add := func(key, value string) { post.Headers = append(post.Headers, node.Header{Key: key, Value: value}) }
	for _, property := range p.Properties {
		switch property.ID {
		case packet.ContentType:
			add(headerContentType, property.Text)
		case packet.ResponseTopic:
			add(headerReplyTo, property.Text)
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
				add(headerExpiry, fmt.Sprint(beyond))
			}
		}
	}
	if post.Keep && post.Transient {
		add(headerQoS, "0")
	}
	if post.Keep && len(post.Text) == 0 {
		post.TTL = 0 // A deletion does not expire.
	}
	return post
}

func headerKey(key string) string {
	if key == "" || key[0] == '$' || key == headerContentType || key == headerReplyTo || strings.HasPrefix(key, ownHeaders) {
		return userHeaders + key
	}
	return key
}

// parentIn returns the span context from a message's traceparent header. It ignores a malformed header, as W3C Trace Context requires.
func parentIn(headers []node.Header) wire.Context {
	for _, h := range headers {
		if h.Key != traceparent {
			continue
		}
		if parent, err := wire.ParseContext(h.Value); err == nil {
			return parent
		}
	}
	return wire.Context{}
}

// header returns the value of a message's first header with a key, or the empty string.
func header(m *node.Message, key string) string { return values.Header(m.Headers, key) }

// qosOf returns the QoS of m: 0 if m was published as a transient message, and otherwise 1.
func qosOf(m *node.Message) byte {
	if m.Transient || (m.Kept || m.Current) && header(m, headerQoS) == "0" {
		return 0
	}
	return 1
}

// appendProperties converts a message's headers to MQTT properties, and appends them to list. It omits headers that would be protocol
// errors, because the client would close its connection.
func appendProperties(list packet.Properties, headers []node.Header) packet.Properties {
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
	case headerReplyTo, headerClientsReplyTo:
		return packet.Property{ID: packet.ResponseTopic, Text: h.Value}, valid && isTopicName(h.Value)
	case headerCorrelation:
		data, err := base64.StdEncoding.DecodeString(h.Value)
		return packet.Property{ID: packet.CorrelationData, Text: string(data)}, err == nil
	case crossing.Header:
		return userProperty(fromProperty, h.Value), valid
	case headerBytes:
		return packet.Property{ID: packet.PayloadFormat}, true
	case headerUTF8:
		return packet.Property{ID: packet.PayloadFormat, Number: 1}, true
	}
	key, escaped := strings.CutPrefix(h.Key, userHeaders)
	return packet.Property{ID: packet.UserProperty, Key: key, Text: h.Value}, valid && (escaped || !strings.HasPrefix(key, ownHeaders))
}
