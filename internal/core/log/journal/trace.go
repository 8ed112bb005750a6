package journal

import "hearsay/internal/core/wire"

// Traceparent identifies the span that published the message, in the W3C Trace Context format. A reader should use that span as
// the parent of its own spans for the message. The flags are 00 if the trace is not recorded.
func (m *Message) Traceparent() string {
	if !m.Context.Valid() {
		return wire.MessageContext(m.Origin, m.Seq, wire.Context{}).String()
	}
	return m.Context.String()
}
