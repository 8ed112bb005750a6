package watch

import (
	"fmt"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

// dating is the source of a message's publication time. A greater value is a more accurate source.
type dating uint8

const (
	undated     dating = iota // only the time when the lab learned of the message is known
	byReceivers               // receivers computed the time from the message's age, to about a millisecond
	byPublisher               // the publisher reported the time
	bySpan                    // the time is the start of the publisher's span
)

// unknownTime stands for a duration in milliseconds that cannot be known.
const unknownTime = -1

// date sets the publication time, unless a better source has set it. A message's age excludes its time on the wire, so among
// the receivers' estimates the earliest is the most accurate.
func (msg *message) date(at time.Time, by dating) {
	earlier := by == byReceivers && msg.dated == byReceivers && at.Before(msg.publishedAt)
	if by > msg.dated || earlier {
		msg.publishedAt = at
		msg.dated = by
	}
}

// since returns the milliseconds from the publication to t, or unknownTime.
func (msg *message) since(t time.Time) float64 {
	if msg.dated == undated {
		return unknownTime
	}
	return sinceMS(msg.publishedAt, t)
}

// dateByPublisher sets the publication time from the publisher's event. It prefers the timestamp in the message to the time of
// the event. A busy machine can delay the event, and so can a network fault if the lab reads events from a stream.
func (msg *message) dateByPublisher(e *fleet.Event) {
	at, ok := timeInMessage(e)
	if !ok {
		at = e.At
	}
	msg.date(at, byPublisher)
}

// dateByReceiver sets the publication time from the timestamp in a delivered message.
func (msg *message) dateByReceiver(e *fleet.Event) {
	if msg.dated > byReceivers {
		return
	}
	if at, ok := timeInMessage(e); ok {
		msg.date(at, byReceivers)
	}
}

// timeInMessage returns the timestamp in the event's message, and whether it is usable. A timestamp later than the event must
// come from another clock, so it is not usable.
func timeInMessage(e *fleet.Event) (time.Time, bool) {
	at, err := time.Parse(time.RFC3339Nano, e.Message.Time)
	return at, err == nil && !at.After(e.At)
}

// MissingSpans says which spans of a message the lab does not have. Those spans are still in flight, or were dropped, or the
// message was not sampled.
type MissingSpans struct {
	Publish    bool `json:"publish"`    // the publisher's span is missing
	Deliveries int  `json:"deliveries"` // the number of missing delivery spans
	Estimated  bool `json:"estimated"`  // the publication time is the receivers' estimate
	Undated    bool `json:"undated"`    // the time of publication is unknown, and so are all durations
}

func (msg *message) missingSpans() MissingSpans {
	s := MissingSpans{Publish: !msg.hasPublishSpan, Estimated: msg.dated == byReceivers, Undated: msg.dated == undated}
	for i := range msg.hops {
		if h := &msg.hops[i]; h.delivery() && !h.traced && !h.recovered {
			s.Deliveries++
		}
	}
	return s
}

// String says what is missing and what that means for the times. It is empty if no span is missing.
func (s MissingSpans) String() string {
	var what string
	switch {
	case s.Publish && s.Deliveries > 0:
		what = "the publish span and " + quantity.Count(s.Deliveries, "delivery span")
	case s.Publish:
		what = "the publish span"
	case s.Deliveries > 0:
		what = quantity.Count(s.Deliveries, "delivery span")
	default:
		return ""
	}
	text := fmt.Sprintf("missing from the trace: %s (late, dropped or not sampled)", what)
	switch {
	case s.Undated:
		return text + "; the time of publication is unknown"
	case s.Estimated:
		text += "; the time of publication is the receivers' estimate"
	}
	if s.Deliveries > 0 {
		text += "; a delivery without a span has the time at which it was reported"
	}
	return text
}
