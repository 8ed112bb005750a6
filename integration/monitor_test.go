package integration_test

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
)

// compose.yaml with --profile metrics, and a service of another program that reports by HTTP.
//
//	peer-1, peer-2 ─┬─► otel-collector ─┬─► jaeger ◄─ the Monitor tab's API
//	billing ────────┘                   └─► prometheus ◄─┘
func TestJaegersMonitorTabHasRatesAndLatencies(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	ports := filepath.Join(t.TempDir(), "ports.yaml")
	must(t, "write the override", os.WriteFile(ports, []byte(`services:
  prometheus: {ports: !override ["127.0.0.1::9090"]}
  otel-collector: {ports: ["127.0.0.1::4318"]}
`), 0o644))
	s := &stack{t: t, project: "hearsay-compose-" + run + "-monitor"}
	s.docker, s.compose = composeProject(t, s.project, "compose.yaml", composeOverride(t), ports)
	s.compose = append(s.compose, "--profile", "metrics")
	t.Cleanup(func() { s.docker.always(t, "docker", append(slices.Clone(s.compose), "down", "--timeout", "0")...) })
	s.do("up", "--detach", "--no-build", "--scale", "peer=2")
	address := func(service, port string) string { return "http://" + strings.TrimSpace(s.do("port", service, port)) }
	s.jaeger = jaeger{address("jaeger", "16686")}
	s.lab = labPage{address("lab", "7700")}
	s.awaitMesh(2)

	publisher, receiver := s.peers[0], s.peers[1]
	for _, want := range []struct{ service, kind, path string }{
		{publisher.service(), "producer", "calls"},
		{publisher.service(), "producer", "latencies"},
		{receiver.service(), "consumer", "calls"},
		{receiver.service(), "consumer", "latencies"},
	} {
		eventually(t, 4*patience, fmt.Sprintf("the Monitor tab has %v", want), func() error {
			s.send(publisher, "a rate needs a count that rises")
			return s.jaeger.hasMetric(want.path, want.service, want.kind)
		})
	}

	prometheus := jaeger{address("prometheus", "9090")} // its API is JSON too
	eventually(t, patience, "an exemplar in Prometheus leads to a trace", func() error {
		var answer struct {
			Data []struct {
				Exemplars []struct{ Labels map[string]string }
			}
		}
		if err := prometheus.ask("/api/v1/query_exemplars?query=hearsay_delivery_duration_seconds_bucket", &answer); err != nil {
			return err
		}
		if len(answer.Data) == 0 {
			return fmt.Errorf("it has %+v", answer)
		}
		_, err := s.jaeger.trace(answer.Data[0].Exemplars[0].Labels["trace_id"])
		return err
	})

	const id = "b111b111b111b111b111b111b111b111"
	reportSpanByHTTP(t, address("otel-collector", "4318"), id)
	eventually(t, patience, "the other program's span, under its own name", func() error {
		trace, err := s.jaeger.trace(id)
		if err == nil && trace.Spans[0].Service != "billing" {
			t.Fatalf("the service is renamed to %s", trace.Spans[0].Service)
		}
		return err
	})

	// The tab opens on the lab, which comes before the peers in the alphabet, and on server spans.
	s.docker.must(t, "docker", "kill", receiver.id)
	eventually(t, 4*patience, "the Monitor tab opens with the rate of faults", func() error {
		return s.jaeger.hasMetric("calls", "lab", "server")
	})
}

// hasMetric returns an error unless the Monitor tab's API has a value above zero.
func (j jaeger) hasMetric(path, service, kind string) error {
	query := url.Values{"service": {service}, "spanKind": {kind}, "quantile": {"0.95"}, "lookback": {"60000"}, "step": {"1000"}, "ratePer": {"60000"}}
	var answer struct {
		Metrics []struct {
			MetricPoints []struct {
				GaugeValue struct{ DoubleValue jsonNumber }
			}
		}
	}
	if err := j.ask("/api/metrics/"+path+"?"+query.Encode(), &answer); err != nil {
		return err
	}
	for _, metric := range answer.Metrics {
		for _, point := range metric.MetricPoints {
			if point.GaugeValue.DoubleValue > 0 {
				return nil
			}
		}
	}
	return fmt.Errorf("it has %v", answer)
}

// jsonNumber is a number, or the text "NaN".
type jsonNumber float64

func (n *jsonNumber) UnmarshalJSON(text []byte) error {
	value, err := strconv.ParseFloat(strings.Trim(string(text), `"`), 64)
	*n = jsonNumber(value)
	return err
}

// reportSpanByHTTP sends one span of a service whose instance ID is a UUID, as Java's agent has it.
func reportSpanByHTTP(t *testing.T, collector, trace string) {
	t.Helper()
	now := time.Now().UnixNano()
	body := fmt.Sprintf(`{"resourceSpans": [{
		"resource": {"attributes": [
			{"key": "service.name", "value": {"stringValue": "billing"}},
			{"key": "service.instance.id", "value": {"stringValue": "11111111-2222-4333-8444-555555555555"}}]},
		"scopeSpans": [{"spans": [{"traceId": %q, "spanId": "00000000000000c7", "name": "charge", "startTimeUnixNano": "%d", "endTimeUnixNano": "%d"}]}]}]}`,
		trace, now-1000, now)
	client := http.Client{Timeout: patience}
	answer, err := client.Post(collector+"/v1/traces", "application/json", strings.NewReader(body))
	must(t, "send a span by HTTP", err)
	must(t, "close the answer", answer.Body.Close())
	if answer.StatusCode != http.StatusOK {
		t.Fatalf("the collector answers %s", answer.Status)
	}
}
