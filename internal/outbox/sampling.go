package outbox

import (
	"strings"
	"time"

	"hearsay/peer/wire"
)

// replyTopics is how the topics of answers begin. They are under OwnTopics, but a user's program sends them.
const replyTopics = OwnTopics + "reply/"

// Tracer decides which of the peer's messages are traced. The zero value admits all but the peer's own records.
type Tracer struct {
	// Admit decides on a message that is published now, and that the sampler has chosen. It runs on the loop. Nil admits all.
	Admit func(now time.Time) bool
	// AdmitSingle decides on a single send that is accepted now, on the caller's goroutine. It returns why the message is not traced,
	// or the empty string. With nil, a single send is like any other message.
	AdmitSingle func(now time.Time, parent wire.Context, trace wire.TraceID) (notSampled string)
	// Records has the peer's own records traced like other messages.
	Records bool
}

// sampling says how the trace of an accepted message is decided.
type sampling uint8

const (
	byLimit sampling = iota // Tracer.Admit decides when the message is published
	record                  // the message is a record of the peer itself, and no sender has asked for its trace
	chosen                  // the message is a single send that is traced
	refused                 // the message is a single send that is not traced
)

// noteTracing stores what the trace of the message that was added last depends on. It decides on a single send at once, so that the
// receipt has the answer, and returns why that is not traced.
func (o *Outbox) noteTracing(now time.Time, p *Post, id ID, parent wire.Context) (notSampled string) {
	m := o.lanes[p.Lane()].last()
	m.copies = int8(p.Copies)
	m.async = p.Async
	switch {
	case p.Single && o.cfg.Tracer.AdmitSingle != nil:
		m.sampling = chosen
		notSampled = o.cfg.Tracer.AdmitSingle(now, parent, wire.MessageContext(id.Origin, id.Seq, parent).Trace)
		if notSampled != "" {
			m.sampling = refused
		}
	case isRecord(p.Topic, parent):
		m.sampling = record
	}
	return notSampled
}

// isRecord reports whether a message is the peer's own, and outside any recorded trace. An answer without a parent is from an MQTT
// client, since the peer gives its own answers the request as their parent.
func isRecord(topic string, parent wire.Context) bool {
	if !strings.HasPrefix(topic, OwnTopics) || parent.Sampled {
		return false
	}
	return parent.Valid() || !strings.HasPrefix(topic, replyTopics)
}

// Admit has the last word on the trace of the message that is being published. A peer that traces gives it to its core.
func (o *Outbox) Admit(now time.Time) bool {
	m := o.publishing.message
	switch {
	case m.sampling == refused, m.sampling == record && !o.cfg.Tracer.Records:
		return false
	case m.sampling != chosen && o.cfg.Tracer.Admit != nil && !o.cfg.Tracer.Admit(now):
		return false
	}
	o.beginSpan(m, o.publishing.lane)
	return true
}
