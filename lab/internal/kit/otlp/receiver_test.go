package otlp

import (
	"cmp"
	"net"
	"slices"
	"testing"
	"time"

	coltrace "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"go.uber.org/goleak"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/encoding/gzip"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// listen starts a receiver that ends with the test.
func listen(t *testing.T, cfg Config) *Receiver {
	t.Helper()
	r, err := Listen(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	return r
}

// dial connects to it as a peer's exporter would.
func dial(t *testing.T, r *Receiver) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient(r.addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn
}

// span is one of trace n.
func span(trace, id byte, name string) *tracepb.Span {
	return &tracepb.Span{
		TraceId: []byte{15: trace}, SpanId: []byte{7: id}, Name: name, Kind: tracepb.Span_SPAN_KIND_CONSUMER,
		StartTimeUnixNano: uint64(1000 * int(id)), EndTimeUnixNano: uint64(1000*int(id) + 500),
	}
}

// kept are the spans of trace n in a store, the earlier first.
func kept(s *Store, n byte) (spans []*tracepb.Span) {
	for _, rs := range s.Spans(TraceID{15: n}) {
		spans = append(spans, rs.ScopeSpans[0].Spans...)
	}
	slices.SortFunc(spans, func(a, b *tracepb.Span) int { return cmp.Compare(a.StartTimeUnixNano, b.StartTimeUnixNano) })
	return spans
}

func request(spans ...*tracepb.Span) *coltrace.ExportTraceServiceRequest {
	res := &Resource{Service: "peer", Instance: "peer-1-ab12", PeerID: "ab12"}
	return &coltrace.ExportTraceServiceRequest{ResourceSpans: []*tracepb.ResourceSpans{{
		Resource: res.proto(), ScopeSpans: []*tracepb.ScopeSpans{{Spans: spans}},
	}}}
}

func TestReceive(t *testing.T) {
	store := NewStore()
	var told []*Resource
	r := listen(t, Config{Store: store, Spans: func(res *Resource, spans []*tracepb.Span) {
		told = append(told, res)
		spans[0].Attributes = append(spans[0].Attributes, String("hearsay.outcome", "delivered"))
	}})
	conn := dial(t, r)
	client := coltrace.NewTraceServiceClient(conn)
	answer, err := client.Export(t.Context(), request(span(1, 2, "process mesh"), span(1, 1, "publish mesh"), span(2, 0, "no id")), grpc.UseCompressor(gzip.Name))
	if err != nil {
		t.Fatal(err)
	}
	if n := answer.GetPartialSuccess().GetRejectedSpans(); n != 1 {
		t.Errorf("%d spans were rejected, and one has no id", n)
	}
	if len(told) != 1 || *told[0] != (Resource{Service: "peer", Instance: "peer-1-ab12", PeerID: "ab12"}) {
		t.Errorf("told of %+v", told)
	}
	got := kept(store, 1)
	if len(got) != 2 || got[0].Name != "publish mesh" || got[1].Name != "process mesh" {
		t.Fatalf("the trace is %+v", got)
	}
	if s := got[1]; len(s.Attributes) != 1 || s.Attributes[0].Value.GetStringValue() != "delivered" || s.StartTimeUnixNano != 2000 {
		t.Errorf("the span is %+v", s)
	}
	// An exporter whose answer was lost sends everything again.
	client.Export(t.Context(), request(span(1, 2, "process mesh")))
	if got = kept(store, 1); len(got) != 2 {
		t.Errorf("after a repetition the trace has %d spans", len(got))
	}
}

func TestStoreForgets(t *testing.T) {
	res := &Resource{Instance: "a"}
	for _, test := range []struct {
		what   string
		limits limits
		want   int // traces kept
	}{
		{"few traces", limits{1 << 20, 3, 10}, 3},
		{"few bytes", limits{1000, 1000, 10}, 7},
	} {
		s := NewStore()
		s.limits = test.limits
		for i := range byte(200) {
			s.Add(res, []*tracepb.Span{span(i+1, 1, "process mesh")})
		}
		if len(s.traces) != test.want || s.Forgotten() != uint64(200-test.want) || s.bytes > test.limits.bytes {
			t.Errorf("%s: %d traces of %d bytes, and %d are forgotten", test.what, len(s.traces), s.bytes, s.Forgotten())
		}
		if kept(s, 200) == nil || kept(s, 200-byte(test.want)) != nil {
			t.Errorf("%s: not the oldest were forgotten", test.what)
		}
		if len(s.order) > 2*test.want+2 {
			t.Errorf("%s: %d names are kept of %d traces", test.what, len(s.order), test.want)
		}
		if all := s.Spans(); len(all) != 1 || len(all[0].ScopeSpans[0].Spans) != test.want {
			t.Errorf("%s: %v are all spans", test.what, all)
		}
	}
	s := NewStore()
	s.limits.spans = 2
	rejected := s.Add(res, []*tracepb.Span{span(1, 1, "a"), span(1, 2, "b"), span(1, 3, "c")})
	if n := len(kept(s, 1)); n != 2 || rejected != 1 {
		t.Errorf("%d spans are kept of a trace that is too long, and %d rejected", n, rejected)
	}
}

func TestForward(t *testing.T) {
	theirs := NewStore()
	collector := listen(t, Config{Store: theirs})
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", collector.Endpoint())
	f, err := NewForward(nil)
	if err != nil {
		t.Fatal(err)
	}
	ours := listen(t, Config{Forward: f, Store: NewStore()})
	if _, err = coltrace.NewTraceServiceClient(dial(t, ours)).Export(t.Context(), request(span(1, 1, "publish mesh"))); err != nil {
		t.Fatal(err)
	}
	ours.Emit(&Resource{Service: "lab"}, span(1, 2, "fault"))
	f.Close() // sends what waits
	if got := kept(theirs, 1); len(got) != 2 || got[1].Name != "fault" {
		t.Errorf("the collector got %+v", got)
	}
	if n := f.dropped.Load(); n != 0 {
		t.Errorf("%d requests were dropped", n)
	}
}

// TestForwardNobody has a collector that is not there: nobody waits, and what does not fit is counted.
func TestForwardNobody(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", "http://"+l.Addr().String())
	l.Close()
	told := 0
	f, err := NewForward(func(string) { told++ })
	if err != nil {
		t.Fatal(err)
	}
	const more = 50
	for range MaxWaiting + more {
		f.put(request(span(1, 1, "a")).ResourceSpans)
	}
	if n := f.dropped.Load(); n < more-1 || n > more {
		t.Errorf("%d were dropped", n)
	}
	begin := time.Now()
	f.Close()
	if took := time.Since(begin); took > flushFor+5*time.Second {
		t.Errorf("closing took %v", took)
	}
	if n := f.dropped.Load(); n != MaxWaiting+more {
		t.Errorf("%d of %d were dropped", n, MaxWaiting+more)
	}
	if told != 1 {
		t.Errorf("it is told %d times, and not once", told)
	}
}
