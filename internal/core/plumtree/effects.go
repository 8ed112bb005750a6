package plumtree

import (
	"cmp"
	"time"

	"hearsay/internal/core/wire"
)

// Effects is what the shell must do, in the order of each slice.
type Effects struct {
	Sends  []Send
	Events []Event
}

// Send asks for Frames to be written to Conn: one frame or many.
type Send struct {
	Conn   wire.Conn
	Frames []byte
}

// EventKind names what an Event tells.
type EventKind uint8

// The kinds of event.
const (
	Published EventKind = iota + 1 // the span "publish mesh"
	Processed                      // the span "process mesh"
	CaughtUp                       // the span "catch-up": what a new link had and we lacked has come, or is gone
	Grafted                        // counted, and told as a span event: we asked Conn for Origin's messages up to Seq
	Lost                           // messages From to Seq of Origin, owed to us, can no longer be had
	Synced                         // the span "sync disk", which only the shell makes: an own message was saved
)

// Outcome says what became of a received message.
type Outcome uint8

// The outcomes.
const (
	Delivered Outcome = iota + 1
	Duplicate
	Dropped
)

// Event tells what happened, for traces, metrics and logs. Nothing depends on anybody reading it. Published and Processed
// are only made for sampled messages.
type Event struct {
	Kind       EventKind
	Start, End time.Time    // of Processed: arrival at this peer, and delivery or drop
	Context    wire.Context // this span
	Parent     wire.Context // its parent: of Processed the sending hop's span, or the publisher's if that hop made none
	Link       wire.Context // of Processed the publisher's span
	Conn       wire.Conn    // of Processed where it came from
	Origin     wire.Origin
	From, Seq  uint64
	Size       int // bytes of the body
	Hops       int
	Outcome    Outcome
	Reason     string // of Processed: one of the reasons below
	Links      int    // links it went on to
	Asked, Got uint64 // of CaughtUp: messages

	Delay time.Duration // of Processed: from the publication to the arrival at this peer
	Topic string        // of Published and Processed; empty for a plain message

	// Transit is set by package mesh, in a Processed event. It lasts from when the neighbor had the message ready to send until
	// Start. If Estimated is set, it is half of the link's round trip instead. That is so if the two clocks cannot be compared,
	// and for a copy that this peer was not waiting for, which may have been sent long after the neighbor got it.
	Transit   time.Duration
	Estimated bool

	// Likewise of Published and Processed.
	HeadSize   int    // bytes of Size that topic and headers take; the rest is the payload
	Kept       bool   // the message sets or deletes its topic's value
	ReplacedBy string // the ID of a value that this peer has, and that wins against it; usually empty
	Transient  bool   // of Published and Processed: the message is a transient one

	// Payload has the first bytes of the payload, of Published and Processed. It is an array, so
	// that it costs no allocation and outlives the buffer from which the message was read.
	Payload [64]byte
}

// How a message came, and why one was dropped: Event.Reason and the keys of Stats.Dropped.
const (
	reasonEager   = "eager"
	reasonGraft   = "graft"
	reasonCatchUp = "catch-up"
	reasonHistory = "history" // it is from before this peer started

	reasonExpired = "expired" // older than the retention window
	reasonLate    = "late"    // readers had gone on without it, since a neighbor called it older than this peer
	reasonGap     = "gap"     // one before it has not come; it comes again behind that
)

// way says how a message came.
func (a *arrival) way(o *origin) string {
	switch {
	case a.old, !a.unannounced && a.link.catchUp.asked > 0:
		return reasonCatchUp
	case !a.unannounced && a.link == o.repair.from:
		return reasonGraft
	}
	return reasonEager
}

// stamp returns the ID of the span in which this peer now publishes or relays message seq of o.
func (t *Tree) stamp(o *origin, seq uint64) wire.SpanID {
	return wire.Stamp{Clock: t.cfg.Clock, Peer: t.cfg.Self.ID(), Origin: o.ID, Seq: seq}.Span(t.when(t.now))
}

// processed tells what became of a message, if its trace is recorded.
func (t *Tree) processed(a *arrival, outcome Outcome, reason string, links int) {
	if !a.span.Sampled {
		return
	}
	t.out.Events = append(t.out.Events, t.describe(Event{
		Kind: Processed, Start: t.when(a.at), End: t.when(t.now), Context: a.span,
		Parent: wire.Context{Trace: a.Context.Trace, Span: cmp.Or(a.Span, a.Context.Span), Sampled: true}, Link: a.Context,
		Conn: a.link.conn, Origin: a.link.in.names[a.Number].name, From: a.Seq, Seq: a.Seq, Hops: a.Hops,
		Outcome: outcome, Reason: reason, Links: links, Delay: a.at - a.published,
		Estimated: outcome != Delivered || reason == reasonHistory,
	}, a.Body))
}

// drop counts a message that is not delivered.
func (t *Tree) drop(a *arrival, reason string) {
	t.stats.Dropped[reason]++
	t.processed(a, Dropped, reason, 0)
}
