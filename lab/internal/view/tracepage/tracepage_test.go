package tracepage

import (
	"encoding/json"
	"io"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/internal/kit/otlp"
	"hearsay/lab/internal/lesson"
	"hearsay/lab/internal/watch"
)

const someTrace = "0102030405060708090a0b0c0d0e0f10"

func start(t *testing.T) (*Page, *watch.Watch) {
	t.Helper()
	w, err := watch.New(watch.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	p, err := Start(Config{Watch: w})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.Close)
	return p, w
}

// ask returns the status and the body of an answer. An empty host means the page's own.
func ask(t *testing.T, p *Page, method, host, path string) (int, string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), method, p.URL()+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Host = host
	r.Close = true // the next test's page may get the same port
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = answer.Body.Close() }()
	body, err := io.ReadAll(answer.Body)
	if err != nil {
		t.Fatal(err)
	}
	return answer.StatusCode, string(body)
}

func resource(pairs ...string) *resourcepb.Resource {
	r := &resourcepb.Resource{}
	for pair := range slices.Chunk(pairs, 2) {
		r.Attributes = append(r.Attributes, otlp.String(pair[0], pair[1]))
	}
	return r
}

func TestEachRequestGetsThePageOrAReason(t *testing.T) {
	p, _ := start(t)
	for _, test := range []struct {
		method, host, path string
		status             int
		says               string
	}{
		{"GET", "", "trace/" + someTrace, 200, `<base href="/"`},
		{"GET", "", "lesson/tree/7/trace/" + someTrace, 200, `<base href="/lesson/tree/7/"`},
		{"GET", "", "lesson/%22%3E%3Cb%3E/7/trace/1", 200, `<base href="/lesson/%22%3E%3Cb%3E/7/"`},
		{"GET", "", "static/", 404, "not found"},
		{"GET", "", "api/traces/" + someTrace, 404, "no span of that trace"},
		{"GET", "", "api/traces/12", 400, "32 hex digits"},
		{"GET", "", "lesson/none/1/api/traces/" + someTrace, 404, "no such scenario"},
		{"GET", "", "lesson/tree/x/api/traces/" + someTrace, 404, "whole number"},
		{"GET", "", "api/traces?limit=-1", 400, "whole number"},
		{"GET", "", "api/traces?minDuration=5", 400, "such as 5ms"},
		{"GET", "", "api/traces?tags=x", 400, "JSON object"},
		{"GET", "", "api/traces?traceID=" + someTrace, 200, "no span of that trace"},
		{"GET", "", "lesson/tree/7/api/traces?service=peer-1", 200, "spanID"},
		{"GET", "", "api/page", 501, "a real Jaeger"}, // on the lab's port, this route has the token
		{"POST", "", "api/traces/" + someTrace, 405, "read-only"},
		{"GET", "rebound.example", "trace/" + someTrace, 403, "served on loopback"},
	} {
		status, body := ask(t, p, test.method, test.host, test.path)
		if status != test.status || !strings.Contains(body, test.says) {
			t.Errorf("%+v: got %d, %.200q", test, status, body)
		}
	}
}

func TestASecondLabTakesAnotherPort(t *testing.T) {
	first, _ := start(t)
	second, _ := start(t)
	if first.URL() == second.URL() || !strings.HasPrefix(second.URL(), "http://127.0.0.1:") {
		t.Errorf("the pages are at %s and %s", first.URL(), second.URL())
	}
}

func TestEachPeerIsAService(t *testing.T) {
	for want, r := range map[string]*resourcepb.Resource{
		"peer-3":   resource("service.name", "peer", "service.instance.id", "peer-3-9f2c", "hearsay.id", "9f2c77"),
		"kitchen":  resource("service.name", "peer", "service.instance.id", "b1", "hearsay.id", "9f2c77", "hearsay.name", "kitchen"),
		"n1":       resource("service.name", "n1", "service.instance.id", "n1", "hearsay.id", "n1"),
		"checkout": resource("service.name", "checkout", "service.instance.id", "checkout-1"),
	} {
		if got := processOf(r).ServiceName; got != want {
			t.Errorf("%v is the service %q, want %q", r, got, want)
		}
	}
}

func TestASpanKeepsAllThatJaegerShows(t *testing.T) {
	p, w := start(t)
	id, err := otlp.ParseTraceID(someTrace)
	if err != nil {
		t.Fatal(err)
	}
	w.Take(&tracepb.ResourceSpans{
		Resource: resource("service.name", "checkout", "host.id", "h"),
		ScopeSpans: []*tracepb.ScopeSpans{{Spans: []*tracepb.Span{{
			TraceId: id[:], SpanId: []byte("child..."), ParentSpanId: []byte("parent.."),
			Name: "dial", Kind: tracepb.Span_SPAN_KIND_CLIENT, StartTimeUnixNano: 5_000, EndTimeUnixNano: 12_000,
			Attributes: []*commonpb.KeyValue{
				{Key: "large", Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_IntValue{IntValue: math.MaxInt64}}},
				{Key: "ratio", Value: &commonpb.AnyValue{Value: &commonpb.AnyValue_DoubleValue{DoubleValue: math.NaN()}}},
			},
			Events: []*tracepb.Span_Event{{Name: "retry", TimeUnixNano: 6_000}},
			Links:  []*tracepb.Span_Link{{TraceId: id[:], SpanId: []byte("cause...")}},
			Status: &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR, Message: "refused"},
		}}}},
	})
	want := strings.NewReplacer("\n", "", "\t", "", "TRACE", someTrace).Replace(`{"data":[{"traceID":"TRACE","spans":[{
		"traceID":"TRACE","spanID":"6368696c642e2e2e","operationName":"dial","references":[
			{"refType":"CHILD_OF","traceID":"TRACE","spanID":"706172656e742e2e"},
			{"refType":"FOLLOWS_FROM","traceID":"TRACE","spanID":"63617573652e2e2e"}],
		"startTime":5,"duration":7,"tags":[
			{"key":"large","type":"string","value":"9223372036854775807"},
			{"key":"ratio","type":"string","value":"NaN"},
			{"key":"span.kind","type":"string","value":"client"},
			{"key":"otel.status_code","type":"string","value":"ERROR"},
			{"key":"error","type":"bool","value":true},
			{"key":"otel.status_description","type":"string","value":"refused"}],
		"logs":[{"timestamp":6,"fields":[{"key":"event","type":"string","value":"retry"}]}],"processID":"p1"}],
		"processes":{"p1":{"serviceName":"checkout","tags":[{"key":"host.id","type":"string","value":"h"}]}}}]}`)
	if _, got := ask(t, p, "GET", "", "api/traces/"+someTrace); strings.TrimSpace(got) != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

// The lab's page links to the traces of its own recording of a lesson, and this page makes another.
func TestALessonHasTheSameTracesInEachRecording(t *testing.T) {
	p, _ := start(t)
	recorded, err := lesson.NewLibrary("").Open(t.Context(), "tree", 3)
	if err != nil {
		t.Fatal(err)
	}
	messages := recorded.Watch.State().Messages
	id := messages[len(messages)-1].Trace
	_, body := ask(t, p, "GET", "", "lesson/tree/3/api/traces/"+id)
	var got response[trace]
	if err := json.Unmarshal([]byte(body), &got); err != nil || len(got.Data) != 1 || len(got.Data[0].Processes) < 2 {
		t.Errorf("trace %s is %.300s (%v)", id, body, err)
	}
}
