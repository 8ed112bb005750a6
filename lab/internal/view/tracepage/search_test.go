package tracepage

import (
	"encoding/json"
	"strings"
	"testing"

	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/internal/kit/otlp"
)

// startWithThreeTraces serves the traces 1 to 3. Trace N starts at N milliseconds, and lasts as long.
func startWithThreeTraces(t *testing.T) *Page {
	p, w := start(t)
	for i, s := range []*tracepb.Span{
		{Name: "pay", Attributes: []*commonpb.KeyValue{otlp.String("till", "<7>")}},
		{Name: "pay", Status: &tracepb.Status{Code: tracepb.Status_STATUS_CODE_ERROR}},
		{Name: "refund", Events: []*tracepb.Span_Event{{Name: "retry"}}},
	} {
		id := otlp.TraceID{byte(i + 1)}
		s.TraceId = id[:]
		s.SpanId = []byte("the span")
		s.StartTimeUnixNano = uint64(i+1) * 1e6
		s.EndTimeUnixNano = 2 * s.StartTimeUnixNano
		w.Take(&tracepb.ResourceSpans{
			Resource:   resource("service.name", "shop", "host.id", "h"),
			ScopeSpans: []*tracepb.ScopeSpans{{Spans: []*tracepb.Span{s}}},
		})
	}
	return p
}

func TestASearchObeysEachFieldOfTheForm(t *testing.T) {
	p := startWithThreeTraces(t)
	byID := func(n byte) string { return "&traceID=" + otlp.TraceID{n}.String() }
	for form, want := range map[string]string{
		"service=shop&minDuration&maxDuration":            "321",
		"service=bank":                                    "",
		"service=shop&limit=2":                            "32",
		"service=shop&operation=pay":                      "21",
		"service=shop&lookback=1h&start=7000&end=8500":    "32",
		"service=shop&start=2000&end=2999":                "2",
		"service=shop&minDuration=2ms&maxDuration=2.5ms":  "2",
		`service=shop&tags={"till":"<7>","host.id":"h"}`:  "1",
		`service=shop&tags={"error":"true"}`:              "2",
		`service=shop&tags={"event":"retry"}`:             "3",
		`service=shop&tags={"till":"<7>","error":"true"}`: "",
		byID(1) + byID(9) + byID(3) + byID(1):             "13",
	} {
		_, body := ask(t, p, "GET", "", "api/traces?"+form)
		var found response[trace]
		if err := json.Unmarshal([]byte(body), &found); err != nil || found.Data == nil {
			t.Fatalf("%s: the answer is %s (%v)", form, body, err)
		}
		got := ""
		for _, result := range found.Data {
			got += result.TraceID[1:2]
		}
		if got != want {
			t.Errorf("%s finds the traces %q, want %q", form, got, want)
		}
	}
}

func TestTheFormListsServicesAndTheirOperations(t *testing.T) {
	p := startWithThreeTraces(t)
	for path, want := range map[string]string{
		"api/services":                 `{"data":["shop"]}`,
		"api/services/shop/operations": `{"data":["pay","refund"]}`,
		"api/services/bank/operations": `{"data":[]}`,
	} {
		if _, got := ask(t, p, "GET", "", path); strings.TrimSpace(got) != want {
			t.Errorf("%s is %s, want %s", path, got, want)
		}
	}
}
