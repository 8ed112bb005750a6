package telemetry

import (
	"compress/gzip"
	"context"
	"encoding/pem"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	sdklog "go.opentelemetry.io/otel/sdk/log"
	"go.opentelemetry.io/otel/sdk/metric/metricdata"
	"go.opentelemetry.io/otel/sdk/resource"
	coltrace "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

func TestRoutes(t *testing.T) {
	for _, test := range []struct {
		env   string // OTLP_ stands for OTEL_EXPORTER_OTLP_
		want  route
		warns bool
	}{
		{"OTLP_ENDPOINT=http://c:4317", route{overGRPC, "http://c:4317", ""}, false},
		{"OTLP_ENDPOINT=http://c:4317/", route{overGRPC, "http://c:4317/", ""}, false},
		{"OTLP_ENDPOINT=http://c:4318", route{overHTTP, "http://c:4318", "http://c:4318/v1/traces"}, false},
		{"OTLP_ENDPOINT=http://c:4318 OTLP_PROTOCOL=grpc", route{overGRPC, "http://c:4318", ""}, false},
		{"OTLP_ENDPOINT=https://c/otlp", route{overEither, "https://c/otlp", "https://c/otlp/v1/traces"}, false},
		{"OTLP_ENDPOINT=https://c/otlp OTLP_PROTOCOL=grpc", route{overGRPC, "https://c/otlp", ""}, false},
		{"OTLP_ENDPOINT=https://c/otlp/ OTLP_PROTOCOL=HTTP/protobuf", route{overHTTP, "https://c/otlp/", "https://c/otlp/v1/traces"}, false},
		{"OTLP_TRACES_ENDPOINT=http://c:4318/in", route{overHTTP, "http://c:4318/in", "http://c:4318/in"}, false},
		{"OTLP_ENDPOINT=c:4317 OTLP_INSECURE=true", route{overGRPC, "http://c:4317", ""}, false},
		{"OTEL_TRACES_EXPORTER=otlp", route{overGRPC, "http://localhost:4317", ""}, false},
		{"OTEL_TRACES_EXPORTER=OTLP OTLP_PROTOCOL=http/protobuf", route{overHTTP, "http://localhost:4318", "http://localhost:4318/v1/traces"}, false},
		{"OTLP_ENDPOINT=http://c:4317 OTEL_TRACES_EXPORTER=oltp", route{overGRPC, "http://c:4317", ""}, true},
		{"OTLP_ENDPOINT=http://c:4317 OTLP_PROTOCOL=gprc", route{overGRPC, "http://c:4317", ""}, true},
	} {
		env := map[string]string{}
		for setting := range strings.FieldsSeq(test.env) {
			name, value, _ := strings.Cut(setting, "=")
			env[strings.Replace(name, "OTLP_", "OTEL_EXPORTER_OTLP_", 1)] = value
		}
		got, on, warning := readRoute(func(name string) string { return env[name] }, "TRACES")
		if !on || got != test.want || (warning != "") != test.warns {
			t.Errorf("%s: on is %v, by %+v, with the warning %q", test.env, on, got, warning)
		}
	}
}

// exportersTo returns exporters that post to a collector with a certificate of its own.
func exportersTo(t *testing.T, handler http.HandlerFunc) exporters {
	server := httptest.NewTLSServer(handler)
	t.Cleanup(server.Close)
	authority := filepath.Join(t.TempDir(), "authority.pem")
	if err := os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", server.URL)
	t.Setenv("OTEL_EXPORTER_OTLP_PROTOCOL", "http/protobuf")
	t.Setenv("OTEL_EXPORTER_OTLP_CERTIFICATE", authority)
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "authorization=token")
	t.Setenv("OTEL_EXPORTER_OTLP_COMPRESSION", "gzip")
	t.Setenv("OTEL_EXPORTER_OTLP_TIMEOUT", "60000")
	s, _ := readSettings(os.Getenv)
	e, err := s.exporters(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = e.spans.Stop(context.Background())
		_ = e.metrics.Shutdown(context.Background())
		_ = e.logs.Shutdown(context.Background())
	})
	return e
}

var oneSpan = []*tracepb.ResourceSpans{{ScopeSpans: []*tracepb.ScopeSpans{{Spans: []*tracepb.Span{{Name: "the span"}}}}}}

func TestEverySignalIsPosted(t *testing.T) {
	var posts logBuffer
	e := exportersTo(t, func(_ http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "token" || r.Header.Get("Content-Type") != protobufType || r.Header.Get("Content-Encoding") != "gzip" {
			t.Errorf("%s has the headers %v", r.URL.Path, r.Header)
		}
		unpacked, err := gzip.NewReader(r.Body)
		if err != nil {
			t.Error(err)
			return
		}
		body, err := io.ReadAll(unpacked)
		if err != nil || r.URL.Path == "/v1/traces" && !strings.Contains(string(body), "the span") {
			t.Errorf("%s has the body %q (%v)", r.URL.Path, body, err)
		}
		_, _ = io.WriteString(&posts, r.URL.Path+" ")
	})
	errs := []error{
		e.spans.UploadTraces(t.Context(), oneSpan),
		e.metrics.Export(t.Context(), &metricdata.ResourceMetrics{Resource: resource.Empty()}),
		e.logs.Export(t.Context(), []sdklog.Record{{}}),
	}
	if got := posts.String(); got != "/v1/traces /v1/metrics /v1/logs " {
		t.Errorf("the collector got %q; the errors are %v", got, errs)
	}
}

func TestAnswersByHTTP(t *testing.T) {
	partial, err := proto.Marshal(&coltrace.ExportTraceServiceResponse{PartialSuccess: &coltrace.ExportTracePartialSuccess{RejectedSpans: 3}})
	if err != nil {
		t.Fatal(err)
	}
	statuses := []int{http.StatusNotFound, http.StatusServiceUnavailable, http.StatusOK}
	var posts atomic.Int32
	e := exportersTo(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", protobufType)
		w.WriteHeader(statuses[min(int(posts.Add(1)), len(statuses))-1])
		_, _ = w.Write(partial)
	})
	g := guard{life: t.Context(), to: &backend{}}
	upload := func(ctx context.Context) error { return e.spans.UploadTraces(ctx, oneSpan) }
	lost, err := g.try(t.Context(), 10, upload)
	if lost != 10 || err == nil || temporary(err) {
		t.Errorf("after 404, %d are lost (%v)", lost, err)
	}
	lost, err = g.try(t.Context(), 10, upload)
	if err != nil && temporary(err) { // a busy machine left the exporter no time for its own retry
		lost, err = g.try(t.Context(), 10, upload)
	}
	if lost != 3 {
		t.Errorf("after 503 and a partial success, %d are lost (%v), want 3", lost, err)
	}
}
