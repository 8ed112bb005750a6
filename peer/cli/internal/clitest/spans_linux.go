package clitest

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"strings"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"
)

// SpanLines is a collector that notes each span on a line: name, ID, parent, error and attributes.
type SpanLines struct {
	collector.UnimplementedTraceServiceServer
	SyncBuffer
}

func (l *SpanLines) Export(_ context.Context, r *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	for _, resource := range r.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, span := range scope.Spans {
				line := fmt.Sprintf("%s %x-%x of %x [%s]", span.Name, span.TraceId, span.SpanId, span.ParentSpanId, span.Status.GetMessage())
				for _, a := range span.Attributes {
					_, value, _ := strings.Cut(a.Value.String(), ":")
					line += " " + a.Key + "=" + strings.Trim(value, ` "`)
				}
				_, _ = fmt.Fprintln(l, line) // a buffer does not fail
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

// Await returns the first group of the pattern, once a span matches.
func (l *SpanLines) Await(t *testing.T, pattern string) (group string) {
	t.Helper()
	defer func() {
		if t.Failed() {
			t.Log(l.String())
		}
	}()
	Until(t, Patience, pattern, func() bool {
		found := regexp.MustCompile("(?m)^" + pattern + "()").FindStringSubmatch(l.String())
		if found != nil {
			group = found[1]
		}
		return found != nil
	})
	return group
}

// CollectSpans returns the variables that send spans to the result.
func CollectSpans(t *testing.T) (*SpanLines, []string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	Must(t, err)
	spans := &SpanLines{}
	server := grpc.NewServer()
	collector.RegisterTraceServiceServer(server, spans)
	go func() { _ = server.Serve(l) }()
	t.Cleanup(server.Stop)
	return spans, []string{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://" + l.Addr().String(), "OTEL_BSP_SCHEDULE_DELAY=10"}
}
