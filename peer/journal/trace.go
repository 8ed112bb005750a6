package journal

import "hearsay/peer/wire"

// Traceparent names the span that published the message, in the form of W3C Trace Context. A reader's work on the message
// belongs beneath that span. The flags are 00 if the trace is not recorded.
func (m *Message) Traceparent() string {
	if !m.Context.Valid() {
		return wire.MessageContext(m.Origin, m.Seq, wire.Context{}).String()
	}
	return m.Context.String()
}
