package telemetry

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"testing"
	"time"

	"hearsay/internal/core/member/overlay"
)

func TestASlowBucketNamesATrace(t *testing.T) {
	tel := Start(me, nil)
	defer func() { _ = tel.Shutdown(t.Context()) }() // it has no collector
	tel.Observe(busy)
	fast, slow := hop, hop
	slow.Context = ids(9, 8)
	slow.End = slow.Start.Add(700 * time.Millisecond)
	slow.Delay = 700 * time.Millisecond
	tel.metrics.processed(&fast, fast.Context)
	tel.metrics.processed(&slow, slow.Context)
	tel.metrics.processed(&fast, fast.Context)
	tel.metrics.healed(&overlay.Event{Outcome: "linked", Start: slow.Start, End: slow.End, Context: slow.Context})

	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil)
	r.Header.Set("Accept", "application/openmetrics-text;version=1.0.0,text/plain;version=0.0.4;q=0.5")
	w := httptest.NewRecorder()
	tel.Metrics().ServeHTTP(w, r)
	for _, name := range []string{"messaging_process", "hearsay_delivery", "hearsay_heal"} {
		pattern := name + `_duration_seconds_bucket\{.*le="1"\} \d+ # \{.*trace_id="` + slow.Context.Trace.String() + `".*\} 0\.7 `
		if !regexp.MustCompile(pattern).Match(w.Body.Bytes()) {
			t.Errorf("no line matches %s in\n%s", pattern, regexp.MustCompile(name+`_duration.*\n`).FindAll(w.Body.Bytes(), -1))
		}
	}
}
