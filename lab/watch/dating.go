package watch

import (
	"fmt"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// dating says how the time of a message's publication is known. A greater value is a better source.
type dating uint8

const (
	undated     dating = iota // only the time at which the lab heard of it is known
	byReceivers               // receivers worked it out from the message's age, to about a millisecond
	byPublisher               // the publisher reported it
	bySpan                    // it is the start of the publisher's span
)

// unknownTime stands for a duration in milliseconds that cannot be known.
const unknownTime = -1

// date sets the time of publication, unless a better source has set it. The age of a message leaves out time on the
// wire, so the earliest of the receivers' times is the nearest.
func (msg *message) date(at time.Time, by dating) {
	earlier := by == byReceivers && msg.dated == byReceivers && at.Before(msg.publishedAt)
	if by > msg.dated || earlier {
		msg.publishedAt = at
		msg.dated = by
	}
}

// since is the milliseconds from the publication to t, or unknownTime.
func (msg *message) since(t time.Time) float64 {
	if msg.dated == undated {
		return unknownTime
	}
	return sinceMS(msg.publishedAt, t)
}

// dateByPublisher takes the publisher's report. A busy machine delays the report, and so does a network fault where the lab
// reads it from a stream. So the time in the message counts.
func (msg *message) dateByPublisher(e *fleet.Event) {
	at, ok := timeInMessage(e)
	if !ok {
		at = e.At
	}
	msg.date(at, byPublisher)
}

// dateByReceiver takes the time of publication that comes with a delivery.
func (msg *message) dateByReceiver(e *fleet.Event) {
	if msg.dated > byReceivers {
		return
	}
	if at, ok := timeInMessage(e); ok {
		msg.date(at, byReceivers)
	}
}

// timeInMessage is the time in the event's message. A time after the event comes from another clock, and is not used.
func timeInMessage(e *fleet.Event) (time.Time, bool) {
	at, err := time.Parse(time.RFC3339Nano, e.Message.Time)
	return at, err == nil && !at.After(e.At)
}

// MissingSpans says which spans of a message the lab does not have. They are still on their way, or were dropped, or
// the message was not sampled.
type MissingSpans struct {
	Publish    bool `json:"publish"`    // the publisher's span
	Deliveries int  `json:"deliveries"` // how many spans of deliveries
	Estimated  bool `json:"estimated"`  // the time of publication comes from the receivers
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
