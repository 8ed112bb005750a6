package send

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// spanLog is a collector that notes each span as TRACE/PARENT, on a line.
type spanLog struct {
	collector.UnimplementedTraceServiceServer
	clitest.SyncBuffer
}

func (l *spanLog) Export(_ context.Context, r *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	for _, resource := range r.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, span := range scope.Spans {
				_, _ = fmt.Fprintf(l, "%x/%x\n", span.TraceId, span.ParentSpanId) // a buffer does not fail
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

func TestSendOnceHasTheTraceThatItPrints(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	spans := &spanLog{}
	server := grpc.NewServer()
	collector.RegisterTraceServiceServer(server, spans)
	go func() { _ = server.Serve(l) }()
	defer server.Stop()
	listener, err := node.Start(node.Config{Name: "listener", Roster: true, Listen: nodetest.Addr(t), NoMulticast: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()

	const trace, parent = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
	for traceparent, wantParent := range map[string]string{"": "", "00-" + trace + "-" + parent + "-01": parent} {
		// A busy machine may use up the time that the last spans have to leave. Then the command is run again.
		clitest.Until(t, clitest.Patience, "a run whose spans have left", func() bool {
			var errs strings.Builder
			cmd := exec.Command(os.Args[0], "send", "--once", "--json", "--group", "none", "--interface", "lo", "--join", listener.Addr().String(), "hello")
			cmd.Env = append(os.Environ(), clitest.AsPeer+"=1", "TRACEPARENT="+traceparent, "OTEL_EXPORTER_OTLP_ENDPOINT=http://"+l.Addr().String())
			cmd.Stderr = &errs
			out, err := cmd.Output()
			var sent api.Published
			if err != nil || json.Unmarshal(out, &sent) != nil {
				t.Fatalf("%v: %s%s", err, out, errs.String())
			}
			if traceparent != "" && sent.TraceID != trace {
				t.Fatalf("it prints the trace %s, and TRACEPARENT has %s", sent.TraceID, trace)
			}
			return strings.Contains(spans.String(), sent.TraceID+"/"+wantParent+"\n")
		})
	}
}
