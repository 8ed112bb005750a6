package journal

import (
	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

// Traceparent names the span that published the message, in the form of W3C Trace Context. A reader's work on the message
// belongs beneath that span. The flags are 00 if the trace is not recorded.
func (m *Message) Traceparent() string {
	if !m.Context.Valid() {
		return wire.MessageContext(m.Origin, m.Seq, wire.Context{}).String()
	}
	return m.Context.String()
}

// ReplacedBy returns the ID of the value or deletion that wins against a kept message here. It is empty if none does.
func (g *Log) ReplacedBy(h *wire.Head, origin wire.Origin, seq uint64) string {
	v := g.table.Get(h.Topic)
	if v == nil || !v.Beats(values.StampOf(h, origin, seq)) {
		return ""
	}
	return wire.MessageID(v.Origin, v.Seq)
}
