package docs

import (
	"context"
	"encoding/hex"
	"io"
	"net"
	"regexp"
	"strings"
	"sync"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"hearsay/internal/testkit"
	"hearsay/peer/node/nodetest"
)

func TestTheMinimalPeerHasUnder60Lines(t *testing.T) {
	if lines := strings.Count(read(t, "docs/examples/minimal/main.go"), "\n"); lines >= 60 {
		t.Errorf("it has %d lines", lines)
	}
}

// traceIDs is a collector that records which traces it has a span of.
type traceIDs struct {
	collector.UnimplementedTraceServiceServer
	seen sync.Map
}

func (c *traceIDs) Export(_ context.Context, r *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	for _, resource := range r.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, span := range scope.Spans {
				c.seen.Store(hex.EncodeToString(span.TraceId), true)
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

func (c *traceIDs) await(t *testing.T, trace string) {
	t.Helper()
	testkit.Eventually(t, patience, "the collector has a span of the trace "+trace, func() bool {
		_, ok := c.seen.Load(trace)
		return ok
	})
}

// testMinimal runs the minimal peer in a mesh with two ordinary peers. Only it exports traces.
func testMinimal(t *testing.T, peer string) {
	program := build(t, "docs/examples/minimal")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	traces := &traceIDs{}
	server := grpc.NewServer()
	collector.RegisterTraceServiceServer(server, traces)
	go func() { _ = server.Serve(listener) }() // It ends with Stop.
	t.Cleanup(server.Stop)

	seed := nodetest.Addr(t)
	ann := startPeer(t, peer, seed, "--name", "ann")
	ben := startPeer(t, peer, nodetest.Addr(t), "--name", "ben", "--join", seed)
	exports := []string{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://" + listener.Addr().String(), "OTEL_BSP_SCHEDULE_DELAY=50"}
	minimal := start(t, exports, program, seed)

	_, err = io.WriteString(minimal.input, "from the minimal peer\n")
	must(t, err)
	var received string
	for _, env := range [][]string{ann, ben} {
		reader := start(t, env, peer, "listen", "--history", "--json")
		reader.until("from the minimal peer")
		received = reader.lines.Text()
	}
	trace := regexp.MustCompile(`"trace_id":"(\w+)"`).FindStringSubmatch(received)
	if trace == nil {
		t.Fatalf("the message has no trace: %s", received)
	}
	traces.await(t, trace[1])

	start(t, ben, peer, "send", "--topic", "news", "from ben")
	minimal.until(`ben: "from ben"`)
}
