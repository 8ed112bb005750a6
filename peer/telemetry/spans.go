package telemetry

import (
	"cmp"
	"net/netip"
	"time"

	"go.opentelemetry.io/otel/attribute"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

// spans turns events into spans. One goroutine owns it.
type spans struct {
	batch    *batch   // of discovery and healing; nil while traces are off
	messages *batch   // of publish and process; it may be the same batch
	metrics  *metrics // nil while metrics are off
	conns    neighbors
	links    recent[overlay.Event]  // what a heal tells of: Lost, Rooted, and handshakes that made a link
	tree     recent[plumtree.Event] // what process and catch-up tell of: Grafted and Lost

	openHeals []openHeal // the oldest first

	history, lateDuplicates sideTrace

	publishers  *publishers // may be nil
	payloads    bool        // spans may have the start of a payload
	failedDials failedDials
	routine     *routineDials // nil if every handshake has a span
}

// overlay makes the span of an event, or remembers it for a later one.
func (s *spans) overlay(e *overlay.Event) {
	switch e.Kind {
	case overlay.Discovered:
		s.discovered(e)
	case overlay.Dialled:
		s.conns.learn(e)
		s.failedDials.noteAnswer(e)
		s.dialled(e)
		s.handshakeEnded(e)
	case overlay.Accepted:
		s.conns.learn(e)
		s.failedDials.noteAnswer(e)
		s.accepted(e)
		s.handshakeEnded(e)
	case overlay.Healed:
		s.metrics.healed(e)
		s.healed(e)
	case overlay.Lost, overlay.Rooted:
		s.links.remember(e)
	}
}

// broadcast is likewise.
func (s *spans) broadcast(e *plumtree.Event) {
	switch e.Kind {
	case plumtree.Published:
		s.published(e)
	case plumtree.Processed:
		s.processed(e)
	case plumtree.Synced:
		s.synced(e)
	case plumtree.CaughtUp:
		s.caughtUp(e)
	case plumtree.Grafted, plumtree.Lost:
		s.tree.remember(e)
	}
}

// start begins a span; it returns nil for what is not recorded.
func (s *spans) start(name string, kind tracepb.Span_SpanKind, ids wire.Context, at time.Time) *span {
	if s.batch == nil || !ids.Sampled || !ids.Valid() {
		return nil
	}
	if name == namePublish || name == nameProcess || name == nameSync || name == nameExec || name == nameDeliver || name == nameAssign {
		return s.messages.span(name, kind, ids, at)
	}
	return s.batch.span(name, kind, ids, at)
}

// dueAt is when the next batch must go; the zero time means never.
func (s *spans) dueAt() time.Time { return deadline.Earlier(s.batch.dueAt(), s.messages.dueAt()) }

func (s *spans) announced(e *mesh.Announced) {
	span := s.start(nameAnnounce, tracepb.Span_SPAN_KIND_PRODUCER, e.Context, e.At)
	if span == nil {
		return
	}
	span.string(keyWhy, e.Why)
	span.add(overUDP)
	span.addr(e.To)
	span.end(e.At)
}

func (s *spans) discovered(e *overlay.Event) {
	span := s.start(nameDiscover, tracepb.Span_SPAN_KIND_CONSUMER, e.Context, e.Start)
	if span == nil {
		return
	}
	span.parent(e.Parent, true)
	span.link(e.Link)
	span.add(overUDP)
	span.peer(e)
	s.routine.addOmitted(span, e)
	span.end(e.End)
}

func (s *spans) dialled(e *overlay.Event) {
	if s.routine.omits(e) {
		return
	}
	span := s.start(nameDial, tracepb.Span_SPAN_KIND_CLIENT, e.Context, e.Start)
	if span == nil {
		return
	}
	// The parent of a repeated dial is another one, which has no span if it was routine.
	if !e.Repeated || s.routine == nil {
		span.parent(e.Parent, false)
	}
	span.link(e.Link)
	span.string(keyBy, e.By)
	s.routine.addOmitted(span, e)
	if e.Repeated {
		span.bool(keyRepeated, true)
	}
	isError := hasFailed(e) && s.failedDials.add(e)
	span.handshake(e, isError)
}

func (s *spans) accepted(e *overlay.Event) {
	if s.routine.omits(e) {
		return
	}
	span := s.start(nameAccept, tracepb.Span_SPAN_KIND_SERVER, e.Context, e.Start)
	if span == nil {
		return
	}
	span.parent(e.Parent, true)
	span.link(e.Link)
	span.bool(keyPriority, e.Priority)
	s.routine.addOmitted(span, e)
	span.handshake(e, hasFailed(e))
}

// handshake adds what both ends of one tell. A referral or a refusal is no failure, since that is how the
// mesh spreads its load.
func (s *span) handshake(e *overlay.Event, isError bool) {
	s.add(overTCP)
	s.string(keyPurpose, e.Purpose.String())
	s.peer(e)
	reason := cmp.Or(string(e.Reason), e.Outcome)
	if hasFailed(e) {
		s.string(semconv.ErrorTypeKey, reason)
	}
	if isError {
		s.fail(reason)
	}
	s.end(e.End)
}

func (s *spans) published(e *plumtree.Event) {
	by := s.publishers.of(e)
	title := s.titled(e, by.sender) // It comes first, because only one span can be in the making.
	span := s.start(namePublish, tracepb.Span_SPAN_KIND_PRODUCER, e.Context, e.Start)
	if span == nil {
		return
	}
	span.parent(e.Parent, true)
	if title.Valid() {
		span.parent(title, false)
		span.string(keySentBy, string(by.sender))
	}
	span.link(e.Link)
	span.add(publishing)
	span.string(semconv.MessagingClientIDKey, by.ClientID)
	span.message(e)
	s.addPayload(span, e)
	span.end(e.End)
}

// lateAfter is the delay from which a delivery is tagged as late: Jaeger compares tags for equality only, so nobody can
// search for a delay above some value. A LAN takes milliseconds, and a graft well under a second.
const lateAfter = time.Second

func (s *spans) processed(e *plumtree.Event) {
	ids := s.hopContext(e)
	s.metrics.processed(e, ids)
	span := s.start(nameProcess, tracepb.Span_SPAN_KIND_CONSUMER, ids, e.Start.Add(-e.Transit))
	if span == nil {
		return
	}
	span.parent(e.Parent, true)
	span.link(e.Link)
	span.add(processing)
	span.message(e)
	s.addPayload(span, e)
	span.add(s.conns.of(e.Conn).attrs)
	span.int(keyHop, e.Hops)
	span.string(keyOutcome, outcome(e.Outcome))
	span.string(keyReason, e.Reason)
	span.double(keyDelay, ms(e.Delay))
	span.double(keyTransit, ms(e.Transit))
	if e.Estimated {
		span.bool(keyEstimated, true)
	}
	if e.Outcome == plumtree.Delivered && e.Delay >= lateAfter && !isHistory(e) {
		span.bool(keyLate, true)
	}
	if ago, ok := s.grafted(e); ok {
		span.double(keyGraft, ms(ago))
	}
	switch e.Outcome {
	case plumtree.Duplicate:
		// A duplicate is no error: it was asked for too soon, or the tree has just changed.
		span.event(eventDuplicate, e.End)
	case plumtree.Dropped:
		// What is older than this peer is not owed to it; anything else is a limit that was met.
		if e.Reason != "old" {
			span.string(semconv.ErrorTypeKey, e.Reason)
			span.fail(e.Reason)
		}
	}
	span.end(e.End)
}

func (s *span) message(e *plumtree.Event) {
	s.string(semconv.MessagingDestinationNameKey, cmp.Or(e.Topic, destination))
	s.string(semconv.MessagingMessageIDKey, wire.MessageID(e.Origin, e.Seq))
	s.int(semconv.MessagingMessageBodySizeKey, e.Size-e.HeadSize)
	if e.Transient {
		s.bool(keyTransient, true)
	}
	if e.Kept {
		s.bool(keyKept, true)
	}
	if e.ReplacedBy != "" {
		s.bool(keyReplaced, true)
		s.string(keyReplacedBy, e.ReplacedBy)
	}
	s.int(keyLinks, e.Links)
}

// grafted says how long before its arrival we asked for a message.
func (s *spans) grafted(e *plumtree.Event) (ago time.Duration, ok bool) {
	if e.Reason != "graft" {
		return 0, false
	}
	for g := range s.tree.all {
		if g.Kind == plumtree.Grafted && g.Origin == e.Origin && g.From <= e.Seq && e.Seq <= g.Seq && !g.Start.After(e.Start) {
			ago, ok = e.Start.Sub(g.Start), true
		}
	}
	return ago, ok
}

// caughtUp puts a catch-up beneath the dial or accept of its link, if that is known and recorded:
// nobody else has heard of its trace, while that one shows why it was needed.
func (s *spans) caughtUp(e *plumtree.Event) {
	link := s.conns.of(e.Conn)
	ids, parent := e.Context, e.Parent
	if link.context.Sampled && ids.Valid() {
		ids.Trace, ids.Sampled, parent = link.context.Trace, true, link.context
	}
	span := s.start(nameCatchUp, tracepb.Span_SPAN_KIND_INTERNAL, ids, e.Start)
	if span == nil {
		return
	}
	span.parent(parent, false)
	span.link(e.Link)
	span.int(keyAsked, int(e.Asked))
	span.int(keyGot, int(e.Got))
	span.add(link.attrs)
	for l := range s.tree.all {
		if l.Kind == plumtree.Lost && within(l.Start, e.Start, e.End) {
			span.event(eventLost, l.Start, keyOrigin.String(string(l.Origin)),
				keyFirst.Int64(int64(l.From)), keyLast.Int64(int64(l.Seq)), keyReason.String(l.Reason))
		}
	}
	span.end(e.End)
}

// peer adds what all events of the overlay tell.
func (s *span) peer(e *overlay.Event) {
	s.string(keyOutcome, e.Outcome)
	s.string(keyReason, string(e.Reason))
	s.string(keyPeerID, string(e.Peer))
	s.string(keyPeerName, e.Name)
	if e.Peer != "" {
		s.string(keyPeer, Instance(e.Name, e.Peer))
	}
	s.addr(e.Addr)
}

// otherPeer names the other peer in an event of a span.
func otherPeer(e *overlay.Event) []attribute.KeyValue {
	attrs := []attribute.KeyValue{keyPeerID.String(string(e.Peer)), keyPeer.String(Instance(e.Name, e.Peer))}
	if e.Name != "" {
		attrs = append(attrs, keyPeerName.String(e.Name))
	}
	return attrs
}

func (s *span) addr(a netip.AddrPort) {
	if a.IsValid() {
		s.string(semconv.NetworkPeerAddressKey, a.Addr().String())
		s.int(semconv.NetworkPeerPortKey, int(a.Port()))
	}
}

func within(t, start, end time.Time) bool { return !t.Before(start) && !t.After(end) }

// ms keeps the microseconds, which is what a LAN takes.
func ms(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
