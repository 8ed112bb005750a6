package labtest

import (
	"cmp"
	"crypto/rand"
	"slices"
	"sync"
	"time"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/otlp"
)

// TraceFaults sends each fault as a span of the service "lab" to an endpoint of OTLP over gRPC, such as
// http://127.0.0.1:4317. A span lasts from the fault's start to its repair, and is sent then. The span of a fault that is
// not repaired ends with the test.
//
// If you have adopted a container without a peer, the default is the endpoint in OTEL_EXPORTER_OTLP_ENDPOINT.
func (m *Mesh) TraceFaults(endpoint string) {
	m.t.Helper()
	forward, err := otlp.NewForwardAs("endpoint", endpoint, m.faults.trouble)
	m.must("trace faults", err)
	m.faults.sendTo(forward)
}

// traceByDefault sends the faults to the endpoint in the environment, if there are containers without
// a peer. The Watch sends its own traces there, but it does not know of those containers.
func (m *Mesh) traceByDefault() {
	m.t.Helper()
	if m.faults.isSent() || !slices.ContainsFunc(m.Peers(), func(p Peer) bool { return p.NoPeer }) {
		return
	}
	forward, err := otlp.NewForward(m.faults.trouble)
	m.must("trace faults", err)
	m.faults.sendTo(forward)
}

// faultLog keeps the timeline of a mesh, and sends its faults as spans.
type faultLog struct {
	trouble func(text string)

	mu      sync.Mutex
	line    timeline
	forward *otlp.Forward // It is nil without an endpoint.
}

func newFaultLog(logf func(format string, args ...any)) *faultLog {
	return &faultLog{trouble: func(text string) { logf("labtest: %s", text) }, line: timeline{began: time.Now()}}
}

func (l *faultLog) add(e *fleet.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range l.line.add(e) {
		l.send(o, o.ended)
	}
}

func (l *faultLog) timeline() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.line.text(time.Now())
}

func (l *faultLog) isSent() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.forward != nil
}

// sendTo replaces the endpoint, and sends it the faults that are repaired already.
func (l *faultLog) sendTo(forward *otlp.Forward) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.forward.Close()
	l.forward = forward
	for _, o := range l.line.outages {
		if !o.ended.IsZero() {
			l.send(o, o.ended)
		}
	}
}

// close sends the faults that were not repaired, and waits a short while for the endpoint.
func (l *faultLog) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, o := range l.line.outages {
		if o.ended.IsZero() {
			l.send(o, time.Now())
		}
	}
	l.forward.Close()
	l.forward = nil
}

// send does not block. Each span is a trace of its own, so that a search lists it by its time.
func (l *faultLog) send(o *outage, end time.Time) {
	if l.forward == nil {
		return
	}
	span := &tracepb.Span{
		TraceId: randomID(16), SpanId: randomID(8), Name: o.title, Kind: tracepb.Span_SPAN_KIND_INTERNAL,
		StartTimeUnixNano: uint64(o.began.UnixNano()), EndTimeUnixNano: uint64(end.UnixNano()),
		Attributes: []*commonpb.KeyValue{otlp.String("hearsay.repair", cmp.Or(o.repair, "none"))},
	}
	otlp.New(otlp.Config{Forward: l.forward}).Emit(&otlp.Resource{Service: "lab"}, span)
}

func randomID(size int) []byte {
	id := make([]byte, size)
	_, _ = rand.Read(id) // It never fails.
	return id
}
