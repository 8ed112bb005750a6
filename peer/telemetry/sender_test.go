package telemetry

import (
	"context"
	"log/slog"
	"net"
	"runtime"
	"sync"
	"testing"
	"time"

	coltrace "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/plumtree"
)

// scripted is a collector whose answer a test sets. It counts the spans of the requests that it takes, by name.
type scripted struct {
	coltrace.UnimplementedTraceServiceServer
	mu       sync.Mutex
	err      error
	rejected int64
	taken    map[string]int
}

func (s *scripted) Export(_ context.Context, r *coltrace.ExportTraceServiceRequest) (*coltrace.ExportTraceServiceResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.err != nil {
		return nil, s.err
	}
	for _, span := range r.ResourceSpans[0].ScopeSpans[0].Spans {
		s.taken[span.Name]++
	}
	return &coltrace.ExportTraceServiceResponse{PartialSuccess: &coltrace.ExportTracePartialSuccess{RejectedSpans: s.rejected, ErrorMessage: "a remark"}}, nil
}

func (s *scripted) answer(err error, rejected int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.err = err
	s.rejected = rejected
}

// beginScripted starts telemetry that sends only traces. finish shuts it down and returns how many spans it lost.
func beginScripted(t *testing.T, env map[string]string) (tel *Telemetry, c *scripted, finish func() (lost int)) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	c = &scripted{taken: map[string]int{}}
	server := grpc.NewServer()
	coltrace.RegisterTraceServiceServer(server, c)
	go func() { _ = server.Serve(l) }()
	t.Cleanup(server.Stop)
	env["OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"] = "http://" + l.Addr().String()
	t.Setenv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT", "http://"+l.Addr().String())
	s, _ := readSettings(func(name string) string { return env[name] })
	e, err := s.exporters(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	rep := newReporter(slog.New(slog.DiscardHandler), time.Now)
	tel = start(me, s, e, rep)
	finish = func() int {
		if err := tel.Shutdown(context.Background()); err != nil {
			t.Error(err)
		}
		return int(rep.lost()["traces"] + tel.events.dropped())
	}
	t.Cleanup(func() { finish() })
	return tel, c, finish
}

// tell leaves an event for a span, and waits while the queue is half full, so that the queue drops nothing.
func tell(tel *Telemetry, e plumtree.Event) {
	for tel.events.broadcast.halfFull() {
		runtime.Gosched()
	}
	tel.Broadcast(e)
}

func TestTheBacklogIsBoundedAndKeepsHeals(t *testing.T) {
	tel, c, finish := beginScripted(t, map[string]string{traceLimitName: "none", "OTEL_BSP_SCHEDULE_DELAY": "1"})
	c.answer(status.Error(codes.Unavailable, "not now"), 0)
	const hops = 2 * messageBacklog / 300
	for i := range hops {
		if i == hops/10 {
			tel.Overlay(overlay.Event{Kind: overlay.Healed, Start: at(0), End: at(1), Context: ids(2, 1), Outcome: "linked"})
		}
		tell(tel, hop)
	}
	if n := tel.sender.messages.bytes.Load(); n > messageBacklog+requestBytes || n < messageBacklog/2 {
		t.Errorf("%d bytes wait, want about %d", n, messageBacklog)
	}
	c.answer(nil, 0)
	lost := finish()
	if lost == 0 || lost+c.taken[nameProcess] != hops || c.taken[nameHeal] != 1 {
		t.Errorf("the collector has %v and %d are counted as lost; want the heal, and %d hops taken or counted", c.taken, lost, hops)
	}
}

func TestThePublisherSamplesBeforeTheBacklogIsFull(t *testing.T) {
	tel, c, finish := beginScripted(t, map[string]string{})
	c.answer(status.Error(codes.Unavailable, "not now"), 0)
	traced := 0
	const messages = 200_000
	for i := range messages {
		for tel.events.broadcast.halfFull() {
			runtime.Gosched()
		}
		if tel.Admit(at(i)) { // 1,000 a second, which is below the limit
			traced++
			tel.Broadcast(plumtree.Event{Kind: plumtree.Published, Start: at(i), End: at(i), Context: ids(1, 1), Origin: origin})
		}
	}
	c.answer(nil, 0)
	if lost := finish(); lost != 0 || traced == messages || c.taken[namePublish] != traced {
		t.Errorf("%d of %d messages are traced, %d spans came and %d are lost; want fewer traces and no loss", traced, messages, c.taken[namePublish], lost)
	}
}

func TestOnlyWhatIsRejectedCountsAsLost(t *testing.T) {
	for name, test := range map[string]struct {
		err      error
		rejected int64
		lost     int
	}{
		"a warning":         {nil, 0, 0},
		"a partial success": {nil, 3, 3},
		"more than we sent": {nil, 1000, 10},
		"a refusal":         {status.Error(codes.InvalidArgument, "no"), 0, 10},
		"too large":         {status.Error(codes.ResourceExhausted, "no"), 0, 10},
	} {
		t.Run(name, func(t *testing.T) {
			tel, c, finish := beginScripted(t, map[string]string{"OTEL_BSP_SCHEDULE_DELAY": "3600000"})
			c.answer(test.err, test.rejected)
			for range 10 {
				tel.Broadcast(hop)
			}
			if lost := finish(); lost != test.lost {
				t.Errorf("%d spans are counted as lost, want %d", lost, test.lost)
			}
			if test.err != nil && temporary(test.err) {
				t.Error("it would be sent again and again")
			}
		})
	}
}
