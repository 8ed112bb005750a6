package sending

import (
	"time"

	"hearsay/internal/core/plumtree"
)

// The methods in this file run on the loop.

// Admit makes the final decision whether to trace the message that the core is publishing.
func (s *Sender) Admit(now time.Time) bool { return s.outbox.Admit(now) }

// EndSpans returns the core's events for telemetry. The event for a publication is included once its message is acknowledged.
func (s *Sender) EndSpans(events []plumtree.Event) []plumtree.Event {
	if !s.outbox.HasSpans() {
		return events
	}
	return s.outbox.EndSpans(s.loop.Now(), events)
}

// CloseSpans returns the publications that are not acknowledged when the node stops.
func (s *Sender) CloseSpans() []plumtree.Event { return s.outbox.CloseSpans(s.loop.Now()) }

// SpansCutShort is how many publish spans have ended before their acknowledgement, since too many were open.
func (s *Sender) SpansCutShort() uint64 { return s.outbox.SpansCutShort() }
