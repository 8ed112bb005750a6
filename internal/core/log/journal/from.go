package journal

import "hearsay/internal/core/log/crossing"

// From describes a message that crossed a bridge, as it was published at its original site. For any
// other message, From returns the zero value.
func (m *Message) From() crossing.From {
	trail, _ := crossing.In(m.Headers)
	return trail.From
}
