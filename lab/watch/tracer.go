package watch

import (
	"encoding/binary"
	"slices"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/quantity"
)

// A fault's trace is written once, after the mesh has recovered, because a span cannot be changed after it is sent.
const (
	// traceAfter is how long the mesh must be quiet before the trace is written. The peers' spans take half of that time to
	// pass through a collector.
	traceAfter = time.Second
	// healsWithin is how long a fault's trace is held back for a peer that has not yet replaced a lost link. The peer's
	// dials to a dead machine must time out first.
	healsWithin = 5 * time.Second
	// traceWithin is the time after which a fault's trace is written even if the mesh has not recovered.
	traceWithin = 20 * time.Second
	// maxSteps limits the spans of one trace to what a person can scroll through. The attribute hearsay.omitted counts the
	// rest.
	maxSteps = 500
)

// faultTracer is the part of the Model that writes a trace for each fault. The fault is the root span, and the steps of the
// recovery are its children.
type faultTracer struct {
	env      *environment
	roster   *roster
	topology *topology
	faults   *faultLog

	untraced []int      // the numbers of the faults whose traces are not written yet
	moves    ring[move] // the newest dials and root changes, from which the steps are built
}

func newFaultTracer(env *environment, ros *roster, topo *topology, faults *faultLog) *faultTracer {
	return &faultTracer{env: env, roster: ros, topology: topo, faults: faults, moves: ring[move]{limit: maxMoves}}
}

// await records that a new fault needs a trace, if tracing of faults is enabled.
func (tr *faultTracer) await(f *Fault) {
	if tr.env.cfg.Fault != nil {
		tr.untraced = append(tr.untraced, f.Number)
		tr.untraced = tr.untraced[max(0, len(tr.untraced)-MaxFaults):]
	}
}

func (tr *faultTracer) addMove(x move) { tr.moves.add(x) }

// finishTraces returns the spans of the faults whose traces are due. If force is true, all unwritten traces are due.
func (tr *faultTracer) finishTraces(force bool) (spans []*tracepb.Span) {
	tr.untraced = slices.DeleteFunc(tr.untraced, func(number int) bool {
		f := tr.faults.at(number)
		if f == nil {
			return true
		}
		crowded := tr.faults.at(number+maxOpenFaults) != nil // so many newer faults exist that this one is no longer tracked
		if !force && !crowded && !tr.traceDue(f) {
			return false
		}
		spans = append(spans, tr.traceOf(f)...)
		tr.faults.markTraced(f)
		return true
	})
	return spans
}

func (tr *faultTracer) traceDue(f *Fault) bool {
	switch {
	case !f.changesLinks() || tr.env.foreign || tr.env.now.Sub(f.at) >= traceWithin:
		return true
	case tr.env.now.Sub(f.at) < traceAfter || len(f.unnoticed) > 0:
		return false
	case f.Healed < 0:
		return tr.roster.running() == 0 && f.done(tr.roster)
	}
	last := f.at.Add(quantity.Duration(max(f.Healed, f.Slots)))
	for _, x := range tr.movesAfter(f) {
		// Ignore failed dials, because dials across a partition keep failing for as long as it lasts.
		if x.kind == stepRoot || x.outcome == dialLinked {
			last = later(last, x.end)
		}
	}
	wait := traceAfter
	if slices.ContainsFunc(f.notices, func(n notice) bool { return n.out && tr.faults.healOf(f, n.peer) == nil }) {
		wait = healsWithin
	}
	return tr.env.now.Sub(last) >= wait && tr.topology.rootsAgreed()
}

// traceOf returns the fault's span, followed by one child span for each step of the recovery.
func (tr *faultTracer) traceOf(f *Fault) []*tracepb.Span {
	root := labSpan(f.span, "fault "+string(f.Kind), f.at, f.at)
	root.Attributes = textAttrs("hearsay.fault", string(f.Kind), "hearsay.what", f.What, "hearsay.peers", quantity.List(f.Peers))
	if f.Observed {
		root.Attributes = append(root.Attributes, textAttr("hearsay.observed", "true"))
	}
	if !tr.env.foreign {
		root.Attributes = append(root.Attributes, textAttrs("hearsay.explanation", tr.faults.aftermath(f).String())...)
	}
	if why := tr.topology.flaw(); f.Healed < 0 && tr.env.now.Sub(f.at) >= traceWithin && why != "" {
		root.Status = &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR, Message: "the mesh is not whole: " + why}
	}
	spans := []*tracepb.Span{root}
	omitted := 0
	for _, s := range tr.steps(f) {
		span := s.span(f, len(spans))
		// Extend the root span, because Jaeger treats a child that ends after its parent as clock skew.
		root.EndTimeUnixNano = max(root.EndTimeUnixNano, span.EndTimeUnixNano)
		if len(spans) > maxSteps && (s.kind == stepNoticed || s.kind == stepDial) {
			omitted++
			continue
		}
		spans = append(spans, span)
	}
	if omitted > 0 {
		root.Attributes = append(root.Attributes, textAttr("hearsay.omitted", itoa(omitted)))
	}
	return spans
}

// span returns the step as the nth span of its fault's trace.
func (s *step) span(f *Fault, n int) *tracepb.Span {
	ref := f.span
	binary.BigEndian.PutUint64(ref.Span[:], binary.BigEndian.Uint64(ref.Span[:])+uint64(n))
	span := labSpan(ref, s.name, later(f.at, s.start), later(f.at, s.end))
	span.ParentSpanId = slices.Clone(f.span.Span[:])
	span.Attributes = textAttrs("hearsay.step", s.kind, "hearsay.peers", quantity.List(s.peers), attrOutcome, s.outcome, attrReason, s.reason)
	if source := s.source; source != (SpanRef{}) {
		span.Links = []*tracepb.Span_Link{{TraceId: source.Trace[:], SpanId: source.Span[:]}}
	}
	return span
}

func labSpan(ref SpanRef, name string, start, end time.Time) *tracepb.Span {
	return &tracepb.Span{
		TraceId: ref.Trace[:], SpanId: ref.Span[:], Name: name, Kind: tracepb.Span_SPAN_KIND_INTERNAL,
		StartTimeUnixNano: uint64(start.UnixNano()),
		EndTimeUnixNano:   uint64(max(end.UnixNano(), start.UnixNano()+1)), // Jaeger warns about spans of zero length
	}
}

// textAttrs builds attributes from alternating keys and values. It omits empty values.
func textAttrs(pairs ...string) (list attrs) {
	for pair := range slices.Chunk(pairs, 2) {
		if pair[1] != "" {
			list = append(list, textAttr(pair[0], pair[1]))
		}
	}
	return list
}

// faultRef returns the IDs of a fault's span. They are deterministic: the same fault at the same time gets the same IDs.
func faultRef(f *Fault) (ref SpanRef) {
	at := uint64(f.at.UnixNano())
	copy(ref.Trace[:], "fault")
	binary.BigEndian.PutUint64(ref.Trace[8:], at)
	ref.Trace[7] = byte(f.Number)
	binary.BigEndian.PutUint64(ref.Span[:], at+uint64(f.Number))
	return ref
}

// refOf returns the IDs of a peer's span, or the zero value if they are malformed.
func refOf(s *tracepb.Span) (ref SpanRef) {
	if len(s.TraceId) == len(ref.Trace) && len(s.SpanId) == len(ref.Span) {
		copy(ref.Trace[:], s.TraceId)
		copy(ref.Span[:], s.SpanId)
	}
	return ref
}
