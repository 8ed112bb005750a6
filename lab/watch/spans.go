package watch

import (
	"encoding/hex"
	"slices"
	"time"

	"hearsay/lab/quantity"
	"hearsay/lab/watch/otlp"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
)

// The names of spans, of their events and of their attributes that the model reads: package telemetry's words.
const (
	spanPublish  = "publish mesh"
	spanProcess  = "process mesh"
	spanHeal     = "heal"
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
	attrType     = "hearsay.type"
	attrHop      = "hearsay.hop"
	attrHeld     = "hearsay.held_ms"
	attrGraft    = "hearsay.graft_ms"
	attrDelay    = "hearsay.delay_ms"
	attrSilent   = "hearsay.silent_ms"
	attrPurpose  = "hearsay.purpose"
	attrBy       = "hearsay.by"
	attrAsked    = "hearsay.asked"
	attrGot      = "hearsay.got"
	attrPriority = "hearsay.priority"
	attrAddr     = "network.peer.address"
	attrPort     = "network.peer.port"
)

// Span takes a span of the peer with that ID. It may add links to it: to the fault that a heal mended.
func (m *Model) Span(peerID string, s *tracepb.Span) {
	by, ok := m.runs[peerID]
	if !ok {
		return // of a peer that is not ours
	}
	start, end := unixNano(s.StartTimeUnixNano), unixNano(s.EndTimeUnixNano)
	m.begin(end)
	a := attrs(s.Attributes)
	if a.hidden() || m.messages.forgot(a.text(attrMessage)) {
		return
	}
	switch s.Name {
	case spanPublish:
		m.spanPublished(by, a, s, start)
	case spanProcess:
		m.spanProcessed(by, a, s, start, end)
	case spanHeal:
		m.spanHealed(by, a, s, start, end)
	case spanDiscover, spanDial, spanAccept:
		m.spanMet(by, a, s, start, end)
	case spanCatchUp:
		m.spanCaughtUp(by, a, s, start, end)
	}
}

func unixNano(ns uint64) time.Time { return time.Unix(0, int64(ns)) }

func (m *Model) spanPublished(by runRef, a attrs, s *tracepb.Span, start time.Time) {
	id := a.text(attrMessage)
	if id == "" || len(s.TraceId) != 16 {
		return
	}
	msg := m.message(id, start)
	msg.transient = a.flag(attrTransient)
	m.publish(msg)
	msg.date(start, bySpan)
	msg.spanned, msg.origin = true, by
	msg.trace = otlp.TraceID(s.TraceId)
	if msg.size == 0 && msg.topic == "" { // the span counts the topic too
		msg.size = int(a.number(attrSize))
	}
	m.messages.touch(msg, m.now)
}

func (m *Model) spanProcessed(by runRef, a attrs, s *tracepb.Span, start, end time.Time) {
	id := a.text(attrMessage)
	if id == "" || len(s.TraceId) != 16 {
		return
	}
	msg := m.message(id, start)
	msg.transient = a.flag(attrTransient)
	msg.trace = messageTrace(s)
	if a.value(attrDelay) != nil {
		msg.date(start.Add(-a.ms(attrDelay)), byReceivers)
	}
	from := m.runs[a.text(attrPeer)]
	m.messages.touch(msg, m.now)
	h := m.hop(msg, by)
	switch a.text(attrOutcome) {
	case "delivered":
		if m.nodes {
			h.takeNodeSpan(from, a.text(attrType))
			return
		}
		if !h.delivery() {
			m.counted(msg.transient).delivered++
		}
		h.at, h.from, h.traced, h.drop = end, from, true, ""
		h.links, h.held, h.asked = int(a.number(attrHop)), a.ms(attrHeld), a.ms(attrGraft)
		switch a.text(attrReason) {
		case "graft":
			h.how = howGraft
		case "catch-up":
			h.how = howCatchUp
		default:
			h.how = howEager
		}
	case "duplicate":
		if m.nodes {
			h.copies = append(h.copies, further{from, end, a.text(attrType)}) // their fleet makes only a few
			return
		}
		// An exporter sends again what it had no answer to.
		if c := (further{from: from, at: start}); len(h.copies) < MaxCopies && !slices.Contains(h.copies, c) {
			h.copies = append(h.copies, c)
		}
	case "dropped":
		if !h.delivery() {
			h.drop = a.text(attrReason)
		}
	}
}

// messageTrace is the trace of the message that a process span is about. A late duplicate is in another, and only links to it.
func messageTrace(s *tracepb.Span) otlp.TraceID {
	if len(s.Links) > 0 && len(s.Links[0].TraceId) == len(otlp.TraceID{}) {
		return otlp.TraceID(s.Links[0].TraceId)
	}
	return otlp.TraceID(s.TraceId)
}

func (m *Model) spanCaughtUp(by runRef, a attrs, s *tracepb.Span, start, end time.Time) {
	asked, got := a.number(attrAsked), a.number(attrGot)
	if asked == 0 {
		return
	}
	e := Event{At: end, Kind: kindCaughtUp, Peer: by.number, Far: m.numberOf(a.text(attrPeer)), Took: quantity.MS(end.Sub(start)), Trace: hex.EncodeToString(s.TraceId)}
	e.Text = "asked " + m.name(e.Far) + " for " + quantity.Count(int(asked), "message") + " it lacked, and got " + itoa(int(got))
	m.note(e)
}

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
