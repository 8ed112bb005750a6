package outbox

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/plumtree"
)

// maxOpenSpans is how many publish spans may wait for their messages' acknowledgements (the limit "open-spans"). Beyond it, a
// span ends when its message is published. The value is almost three seconds of messages at the default trace limit.
const maxOpenSpans = 4096

// publishSpans extends the trace span of a published message. The span starts when the event loop takes the message, and ends
// when the message is acknowledged. The core itself reports only the instant of publication.
type publishSpans struct {
	takenAt [Lanes]time.Time   // when the loop first tried to publish the lane's batch; zero without a batch
	begun   [Lanes][]spanStart // the span starts of messages whose events the core has not reported yet, in order
	open    []openSpan         // in the order of their messages

	synced   uint64    // the result of Acks.Synced at the last review
	reviewAt time.Time // when to review the open spans even without a sync; zero means in the next turn
	cutShort uint64    // how many spans ended early because maxOpenSpans was reached

	out []plumtree.Event // the reused buffer for the result of EndSpans
}

// spanStart is what is known of a span when its message is published.
type spanStart struct {
	at     time.Time
	count  uint64 // the message's position among all that this run has accepted
	copies int    // how many copies the sender waits for; 0 if it does not wait
}

// openSpan waits for the acknowledgement of its message.
type openSpan struct {
	event    plumtree.Event // the publication event; until the span ends, its End is the time of publication
	count    uint64
	local    bool // a sync of the peer's own disk acknowledges the message
	answered bool // a Request that includes the message has been answered
}

// beginSpan records the start of the span for the message that is being published.
func (o *Outbox) beginSpan(m *Message, lane Lane) {
	start := spanStart{at: o.spans.takenAt[lane]}
	copies := int(m.copies)
	asks := m.async || cmp.Or(copies, o.cfg.Copies) > 0
	if lane == Events && asks && o.Waits(copies) {
		start.count = o.core.Published() + 1
		start.copies = o.Copies(copies)
	}
	o.spans.begun[lane] = append(o.spans.begun[lane], start)
}

// HasSpans reports whether EndSpans has anything to do.
func (o *Outbox) HasSpans() bool {
	s := &o.spans
	return len(s.begun[Events])+len(s.begun[Transient])+len(s.open) > 0
}

// EndSpans returns the core's events, with corrected start and end times for publications. If a message's sender waits for an
// acknowledgement, EndSpans holds the event back and returns it from a later call. The result is valid until the next call.
func (o *Outbox) EndSpans(now time.Time, events []plumtree.Event) []plumtree.Event {
	s := &o.spans
	s.out = s.out[:0]
	var synced uint64
	if o.cfg.Disk != nil {
		synced = o.cfg.Disk.Borrow().Synced()
		o.cfg.Disk.Return()
	}
	var next [Lanes]int
	for i := range events {
		e := &events[i]
		if e.Kind != plumtree.Published {
			s.out = append(s.out, *e)
			continue
		}
		lane := Events
		if e.Transient {
			lane = Transient
		}
		o.openSpan(now, *e, s.begun[lane][next[lane]], synced)
		next[lane]++
	}
	for lane := range Lanes {
		s.begun[lane] = slices.Delete(s.begun[lane], 0, next[lane])
	}
	if synced != s.synced || !now.Before(s.reviewAt) {
		o.reviewSpans(now, synced)
	}
	return s.out
}

func (o *Outbox) openSpan(now time.Time, e plumtree.Event, start spanStart, synced uint64) {
	s := &o.spans
	e.Start = start.at
	e.End = now
	local := start.copies == 1 && o.cfg.Disk != nil
	switch {
	case start.copies == 0, local && start.count <= synced:
		s.out = append(s.out, e)
	case len(s.open) == maxOpenSpans:
		s.cutShort++
		s.out = append(s.out, e)
	default:
		s.open = append(s.open, openSpan{event: e, count: start.count, local: local})
	}
}

// reviewSpans ends the open spans whose messages are no longer awaited.
func (o *Outbox) reviewSpans(now time.Time, synced uint64) {
	s := &o.spans
	s.synced = synced
	s.reviewAt = now.Add(reviewEvery)
	s.open = slices.DeleteFunc(s.open, func(span openSpan) bool {
		waited := now.Sub(span.event.End)
		switch {
		case span.answered, span.local && (span.count <= synced || waited >= CopiesLimit):
			span.event.End = now
		case span.local, waited < CopiesWithin, o.isAwaited(span.count):
			return false
		default: // the sender never asked for the acknowledgement, so the span ends at the publication
		}
		s.out = append(s.out, span.event)
		return true
	})
}

func (o *Outbox) isAwaited(count uint64) bool {
	return slices.ContainsFunc(o.requests, func(r *Request) bool { return r.covers(count) })
}

func (r *Request) covers(count uint64) bool {
	return slices.ContainsFunc(r.Spans, func(s Span) bool { return s.First <= count && count <= s.Last })
}

// onAnswer marks the spans of an answered request, so that the next review ends them.
func (s *publishSpans) onAnswer(r *Request) {
	for _, messages := range r.Spans {
		first, _ := slices.BinarySearchFunc(s.open, messages.First, func(span openSpan, count uint64) int { return cmp.Compare(span.count, count) })
		for i := first; i < len(s.open) && s.open[i].count <= messages.Last; i++ {
			s.open[i].answered = true
			s.reviewAt = time.Time{}
		}
	}
}

// CloseSpans ends the spans that are still open when the peer stops, and returns their events.
func (o *Outbox) CloseSpans(now time.Time) []plumtree.Event {
	var events []plumtree.Event
	for _, span := range o.spans.open {
		span.event.End = now
		events = append(events, span.event)
	}
	o.spans.open = nil
	return events
}

// SpansCutShort is how many publish spans have ended early, since too many were open.
func (o *Outbox) SpansCutShort() uint64 { return o.spans.cutShort }
