package otlp

import (
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/sim"
	"hearsay/peer/telemetry"
)

const (
	// maxFaults bounds the faults' spans. Those after it have none.
	maxFaults = 10_000
	// causeFor is how long a fault explains the loss of a link: TCP gives up after twenty seconds.
	causeFor = 25 * time.Second
)

// fault is something that was done to a peer, or to the network, and its span.
type fault struct {
	*tracepb.Span // its end is zero while it lasts
	what          string
	host          *sim.Host // nil: the network
	id            wire.ID   // of the host's run
}

// ends are the faults that undo others.
var ends = map[string]string{"heal": "partition", "resume": "pause"}

// fault notes one. A peer's first start is none; that it was undone ends it.
func (t *Trace) fault(now time.Time, h *sim.Host, what string) {
	if what == "start" && t.of[h] == nil {
		return
	}
	ended := false
	for _, f := range t.faults {
		if f.EndTimeUnixNano == 0 && f.host == h && (ends[what] == f.what || what == f.what) {
			f.EndTimeUnixNano = uint64(now.UnixNano())
			ended = true
		}
	}
	if ended && ends[what] != "" || len(t.faults) == maxFaults {
		return
	}
	f := &fault{Span: t.span("fault "+what, now, "hearsay.fault", what), what: what, host: h}
	// What is done to many at one instant is one fault, and one trace.
	if n := len(t.faults); n > 0 && t.faults[n-1].what == what && t.faults[n-1].StartTimeUnixNano == f.StartTimeUnixNano {
		f.TraceId = t.faults[n-1].TraceId
	}
	if h != nil {
		f.id = h.ID()
		f.Attributes = append(f.Attributes, attributes("hearsay.peer.name", h.Name, "hearsay.peer.id", string(f.id), "hearsay.peer", telemetry.Instance(h.Name, f.id))...)
	}
	if what == "partition" || what == "pause" {
		f.EndTimeUnixNano = 0
	}
	t.faults = append(t.faults, f)
}

// cause is the fault behind the loss of a link: what was done to the far peer, or else to the network.
func (t *Trace) cause(at time.Time, peer wire.ID) (network *fault) {
	now := uint64(at.UnixNano())
	for i := len(t.faults) - 1; i >= 0; i-- {
		f := t.faults[i]
		over := f.EndTimeUnixNano > 0 && f.EndTimeUnixNano+uint64(causeFor) < now
		switch {
		case f.StartTimeUnixNano > now || over || f.what == "start" || f.what == "resume":
		case f.host != nil && f.id == peer:
			return f
		case f.host == nil && network == nil:
			network = f
		}
	}
	return network
}

// span is one of the lab's own. It lasts for a nanosecond, since Jaeger warns of spans that last nothing.
func (t *Trace) span(name string, at time.Time, pairs ...string) *tracepb.Span {
	c, from := wire.NewContext(t.ids, true), uint64(at.UnixNano())
	return &tracepb.Span{
		TraceId: c.Trace[:], SpanId: c.Span[:], Name: name, Kind: tracepb.Span_SPAN_KIND_INTERNAL, Flags: 1,
		StartTimeUnixNano: from, EndTimeUnixNano: from + 1, Attributes: attributes(pairs...),
	}
}
