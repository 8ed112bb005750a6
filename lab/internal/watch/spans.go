package watch

import (
	"strings"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"

	"hearsay/internal/quantity"
)

// The names of spans, of their events and of their attributes that the model reads: package telemetry's words.
const (
	spanPublish  = "publish mesh"
	spanProcess  = "process mesh"
	spanHeal     = "heal"
	spanAnnounce = "announce"
	spanDiscover = "discover"
	spanDial     = "dial"
	spanAccept   = "accept"
	spanCatchUp  = "catch-up"

	eventLost = "lost"

	attrMessage  = "messaging.message.id"
	attrSize     = "messaging.message.body.size"
	attrPeer     = "hearsay.peer.id"
	attrPeerName = "hearsay.peer.name"
	attrOutcome  = "hearsay.outcome"
	attrReason   = "hearsay.reason"
	attrWhy      = "hearsay.why"
	attrType     = "hearsay.type"
	attrHop      = "hearsay.hop"
	attrHeld     = "hearsay.held_ms"
	attrGraft    = "hearsay.graft_ms"
	attrDelay    = "hearsay.delay_ms"
	attrTransit  = "hearsay.transit_ms"
	attrRepeated = "hearsay.repeated"
	attrSilent   = "hearsay.silent_ms"
	attrPurpose  = "hearsay.purpose"
	attrBy       = "hearsay.by"
	attrAsked    = "hearsay.asked"
	attrGot      = "hearsay.got"
	attrPriority = "hearsay.priority"
	attrAddr     = "network.peer.address"
	attrPort     = "network.peer.port"
)

const (
	attrTransient = "hearsay.transient"
	attrTopic     = "messaging.destination.name"

	// ownTopics is how the topics of the peers' own transient messages begin, such as heartbeats.
	ownTopics = "$hearsay/"
)

func unixNano(ns uint64) time.Time { return time.Unix(0, int64(ns)) }

// attrs are a span's attributes. There are a dozen at most, so they are looked through.
type attrs []*commonpb.KeyValue

func (a attrs) value(key string) *commonpb.AnyValue {
	for _, kv := range a {
		if kv.Key == key {
			return kv.Value
		}
	}
	return nil
}

func (a attrs) text(key string) string      { return a.value(key).GetStringValue() }
func (a attrs) number(key string) int64     { return a.value(key).GetIntValue() }
func (a attrs) flag(key string) bool        { return a.value(key).GetBoolValue() }
func (a attrs) ms(key string) time.Duration { return quantity.Duration(a.value(key).GetDoubleValue()) }

// history reports whether a span is the hop of a message from before the peer started. The lab expects no such delivery.
func (a attrs) history() bool { return a.text(attrReason) == "history" }

// hidden reports whether a span is about a message of the peers themselves.
func (a attrs) hidden() bool {
	return a.flag(attrTransient) && strings.HasPrefix(a.text(attrTopic), ownTopics)
}
