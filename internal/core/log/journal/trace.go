package journal

import "hearsay/internal/core/wire"

// Traceparent returns the parent for a reader's spans, in the W3C Trace Context format. That is the
// span in which a peer published the message, or the sender's span if peers do not trace the
// message. The flags are 00 if neither was recorded.
func (m *Message) Traceparent() string {
	return wire.ReaderContext(m.Origin, m.Seq, m.Context).String()
}
