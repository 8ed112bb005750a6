package watch

import (
	"encoding/hex"
	"slices"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

// Heal is one peer's repair of its links. It lasts from the loss of a link until the peer's outgoing slots are full again, or
// no peer is left to dial.
type Heal struct {
	Number  int      `json:"n"`
	At      float64  `json:"at"` // when the heal ended, in milliseconds since 1970
	Peer    int      `json:"peer"`
	Lost    []string `json:"lost"` // the names of the peers whose links were lost
	Why     string   `json:"why"`
	Took    float64  `json:"took_ms"` // milliseconds from when the peer noticed the loss until the end
	Outcome string   `json:"outcome"` // linked, saturated or alone; see package overlay
	Trace   string   `json:"trace"`
	Fault   int      `json:"fault"` // the number of the fault that caused the heal; 0 if none is known

	start, end time.Time
	span       SpanRef // zero until the peer's span has arrived
	lost       []int   // the peers whose links were lost, according to that span
}

// healMatch is a tolerance for deduplication. A peer's link repair is reported twice, as an event and as a trace span.
// The two reports count as the same repair only if their durations differ by less than healMatch.
const healMatch = 50 * time.Millisecond

// healReported records a peer's completed link repair from an event. It does nothing if a trace span has already
// reported the same repair.
func (fl *faultLog) healReported(e *fleet.Event) {
	if fl.findHeal(e.Peer, e.At, e.Took) == nil {
		fl.addHeal(Heal{Peer: e.Peer, Lost: []string{}, Took: quantity.MS(e.Took), Outcome: e.Reason, end: e.At}, e.At.Add(-e.Took))
	}
}

// findHeal returns the peer's heal with about the given end time and duration, or nil.
func (fl *faultLog) findHeal(peer int, end time.Time, took time.Duration) *Heal {
	for i := len(fl.heals.list) - 1; i >= 0; i-- {
		h := &fl.heals.list[i]
		if h.Peer == peer && h.end.Sub(end).Abs() < 20*healMatch && (quantity.Duration(h.Took)-took).Abs() < healMatch {
			return h
		}
	}
	return nil
}

// addHeal records a heal that has ended. Both the fleet's event and the peer's span may report the same heal. Only the first
// report adds it.
func (fl *faultLog) addHeal(h Heal, start time.Time) *Heal {
	h.At = millis(h.end)
	h.start = start
	h.Number = fl.heals.add(h)
	had := fl.heals.at(h.Number)
	had.Number = h.Number
	fl.findCause(had, start, fl.roster.lostSince(h.Peer, start))
	fl.heals.touch(h.Number)
	return had
}

// findCause finds the fault that made the link repair h necessary, and attaches h to that fault. It returns nil if no
// fault matches.
func (fl *faultLog) findCause(h *Heal, start time.Time, lost []int) *Fault {
	f := fl.cause(start, h.end, h.Peer, lost)
	if f == nil {
		return nil
	}
	if was := fl.faults.at(h.Fault); was != nil && was != f {
		was.Heals = slices.DeleteFunc(slices.Clone(was.Heals), func(n int) bool { return n == h.Number })
		fl.timeHeals(was)
	}
	if h.Fault = f.Number; !slices.Contains(f.Heals, h.Number) && len(f.Heals) < MaxPlaces {
		f.Heals = append(f.Heals, h.Number)
	}
	f.Slots = max(f.Slots, sinceMS(f.at, h.end))
	fl.faults.touch(f.Number)
	return f
}

// cause returns the newest fault that explains why the peer healer repaired its links between start and end, or nil.
// lost lists the neighbors that the peer had lost.
func (fl *faultLog) cause(start, end time.Time, healer int, lost []int) *Fault {
	list := fl.faults.last(maxOpenFaults)
	for i := len(list) - 1; i >= 0; i-- {
		f := &list[i]
		if f.at.After(end) || start.Before(f.at.Add(-causeSlack)) || start.Sub(later(f.at, f.gatheredAt)) > causeBefore || !f.changesLinks() {
			continue
		}
		if f.Traced && start.After(f.concludedAt) {
			continue // The mesh had come to rest after that fault.
		}
		if !f.cuts() && slices.Contains(f.Peers, healer) || slices.ContainsFunc(lost, func(n int) bool {
			return f.cuts() && f.network.Apart(healer, n) || !f.cuts() && slices.Contains(f.Peers, n)
		}) {
			return fl.faults.at(f.Number)
		}
	}
	return nil
}

// healOf returns a peer's repair after a fault, or nil.
func (fl *faultLog) healOf(f *Fault, peer int) (found *Heal) {
	for _, number := range f.Heals {
		if h := fl.heals.at(number); h != nil && h.Peer == peer && (found == nil || found.Trace == "") {
			found = h
		}
	}
	return found
}

// awaitsHeals reports whether a peer that lost an outgoing link through a fault has not yet reported the end of its repair.
func (fl *faultLog) awaitsHeals(f *Fault) bool {
	return slices.ContainsFunc(f.notices, func(n notice) bool { return n.out && fl.healOf(f, n.peer) == nil })
}

// spanHealed records the trace span in which a peer reports a repair of its links. It adds an OpenTelemetry span link
// to the fault that made the repair necessary.
func (fl *faultLog) spanHealed(by runRef, a attrs, s *tracepb.Span, start, end time.Time) {
	if a.text(attrOutcome) == "relinked" {
		fl.spanRelinked(s)
		return
	}
	// The span begins with the last heartbeat from the lost neighbor. The heal begins later, when the peer noticed the loss.
	start = start.Add(a.ms(attrSilent))
	lost, names := fl.losses(a, s)
	h := fl.findHeal(by.number, end, end.Sub(start))
	if h == nil || h.Trace != "" && h.Trace != hex.EncodeToString(s.TraceId) {
		h = fl.addHeal(Heal{Peer: by.number, Took: quantity.MS(end.Sub(start)), end: end}, start)
	}
	h.Lost, h.Outcome, h.Trace = names, a.text(attrOutcome), hex.EncodeToString(s.TraceId)
	h.span = refOf(s)
	h.lost = lost
	fl.redate(h, start, end)
	if h.Why == "" {
		h.Why = a.text(attrReason)
		for _, e := range s.Events {
			if why := attrs(e.Attributes).text(attrReason); e.Name == eventLost && why != "" {
				h.Why = why
				break
			}
		}
	}
	fl.heals.touch(h.Number)
	linkToFault(s, fl.findCause(h, start, lost))
}

// redate gives a heal the times of its span. A heal that is known from a status is dated by the poll, which comes later.
func (fl *faultLog) redate(h *Heal, start, end time.Time) {
	h.start = start
	h.end = end
	h.At = millis(end)
	h.Took = quantity.MS(end.Sub(start))
	if f := fl.faults.at(h.Fault); f != nil {
		fl.timeHeals(f)
	}
}

// timeHeals sets the time until the last heal of a fault ended.
func (fl *faultLog) timeHeals(f *Fault) {
	fl.faults.touch(f.Number)
	f.Slots = unknownTime
	for _, number := range f.Heals {
		if other := fl.heals.at(number); other != nil {
			f.Slots = max(f.Slots, sinceMS(f.at, other.end))
		}
	}
}

// spanRelinked handles a follow-up span of a link repair that is already recorded. It adds an OpenTelemetry span link
// to the fault that caused the repair.
func (fl *faultLog) spanRelinked(s *tracepb.Span) {
	trace := hex.EncodeToString(s.TraceId)
	for _, h := range slices.Backward(fl.heals.list) {
		if h.Trace == trace {
			linkToFault(s, fl.faults.at(h.Fault))
			return
		}
	}
}

func linkToFault(s *tracepb.Span, f *Fault) {
	if f == nil || f.span == (SpanRef{}) {
		return
	}
	s.Links = append(s.Links, &tracepb.Span_Link{TraceId: f.span.Trace[:], SpanId: f.span.Span[:], Attributes: attrs{
		textAttr("hearsay.cause", "fault"), textAttr("hearsay.fault", string(f.Kind)),
	}})
}

// losses returns the numbers and names of the peers whose links were lost, according to the span of a heal.
func (fl *faultLog) losses(a attrs, s *tracepb.Span) (numbers []int, names []string) {
	names = []string{}
	add := func(a attrs) {
		n, name := fl.roster.numberOf(a.text(attrPeer)), a.text(attrPeerName)
		if n > 0 {
			numbers = append(numbers, n)
			name = fl.roster.name(n)
		}
		if name != "" && !slices.Contains(names, name) && len(names) < 16 {
			names = append(names, name)
		}
	}
	add(a)
	for _, e := range s.Events {
		if e.Name == eventLost {
			add(attrs(e.Attributes))
		}
	}
	return numbers, names
}
