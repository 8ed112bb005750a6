package journal

import "hearsay/peer/internal/crossing"

// From describes a message that came across a bridge as it was at its first site. For any other it is zero.
func (m *Message) From() crossing.From {
	trail, _ := crossing.In(m.Headers)
	return trail.From
}
