package outbox

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/plumtree"
)

// maxOpenSpans is how many publish spans may wait for the acknowledgement of their messages ("open-spans"). A further one ends with its
// publication. It is nearly three seconds of the default trace limit.
const maxOpenSpans = 4096

// publishSpans makes the span of a traced message last from when the loop takes the message until it is acknowledged. The core reports
// only the instant of the publication.
type publishSpans struct {
	takenAt [Lanes]time.Time   // when the loop first tried to publish the lane's batch; zero without a batch
	begun   [Lanes][]spanStart // of the messages whose events the core has yet to report, in order
	open    []openSpan         // in the order of their counts

	synced   uint64    // Acks.Synced as of the last review
	reviewAt time.Time // when the open spans are reviewed even without a sync; zero for the next turn
	cutShort uint64    // how many spans found no room among the open ones

	out []plumtree.Event // the memory of the result of EndSpans
}

// spanStart is what is known of a span when its message is published.
type spanStart struct {
	at     time.Time
	count  uint64 // of the message
	copies int    // how many copies the sender waits for; 0 if it does not wait
}

// openSpan waits for the acknowledgement of its message.
type openSpan struct {
	event    plumtree.Event // it ends with the publication so far
	count    uint64
	local    bool // a sync of the peer's own disk acknowledges the message
	answered bool // a request for the message has been answered
}

// beginSpan notes the start of the span of the message that is being published.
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

// EndSpans returns the core's events, with the times of publications corrected. It holds back a publication whose sender waits, and
// adds it to a later result. The result is good until the next call.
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

// reviewSpans ends the open spans that wait no longer.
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
		default: // its sender has not asked for the acknowledgement after all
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

// onAnswer has the next review end the spans of a request that is answered.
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
