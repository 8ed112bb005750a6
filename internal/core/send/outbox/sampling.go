package outbox

import (
	"strings"
	"time"

	"hearsay/internal/core/wire"
)

// replyTopics is the topic prefix of replies to requests. These topics are under OwnTopics, although users' programs send the
// replies.
const replyTopics = OwnTopics + "reply/"

// Tracer decides which of the peer's messages are traced. The zero value allows all messages except the peer's internal
// ones, whose topics are under OwnTopics.
type Tracer struct {
	// Admit decides whether to trace a message that is being published and that the sampler has chosen. It runs on the event
	// loop. If it is nil, all such messages are traced.
	Admit func(now time.Time) bool
	// AdmitSingle decides whether to trace a single send (a post with Single) when the post is accepted. It runs on the
	// caller's goroutine. It returns why the message is not traced, or the empty string. If it is nil, single sends are treated
	// like other messages.
	AdmitSingle func(now time.Time, parent wire.Context, trace wire.TraceID) (notSampled string)
	// Records enables tracing for the peer's internal records.
	Records bool
}

// sampling says how the trace of an accepted message is decided.
type sampling uint8

const (
	byLimit sampling = iota // Tracer.Admit decides when the message is published
	record                  // the message is an internal record of the peer, and no sender has asked to trace it
	chosen                  // the message is a single send that is traced
	refused                 // the message is a single send that is not traced
)

// noteTracing stores the tracing options of the most recently added message. For a single send it decides immediately, so that
// the receipt can include the decision. It returns why the single send is not traced, or the empty string.
func (o *Outbox) noteTracing(now time.Time, p *Post, id ID, parent *wire.Context) (notSampled string) {
	m := o.lanes[p.Lane()].last()
	m.copies = int8(p.Copies)
	m.async = p.Async
	switch {
	case p.Single && o.cfg.Tracer.AdmitSingle != nil:
		m.sampling = chosen
		notSampled = o.cfg.Tracer.AdmitSingle(now, *parent, wire.MessageContext(id.Origin, id.Seq, *parent).Trace)
		if notSampled != "" {
			m.sampling = refused
		}
	case isRecord(p.Topic, parent):
		m.sampling = record
	}
	return notSampled
}

// isRecord reports whether a message is internal bookkeeping of the peer, and is not part of a sampled trace. Replies use
// internal topics too. A reply without a parent span comes from an MQTT client, and so is not internal. The peer's own
// replies always have the request as their parent.
func isRecord(topic string, parent *wire.Context) bool {
	if !strings.HasPrefix(topic, OwnTopics) || parent.Sampled {
		return false
	}
	return parent.Valid() || !strings.HasPrefix(topic, replyTopics)
}

// Admit makes the final decision whether to trace the message that is being published. A peer with tracing passes this method
// to its core.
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
