package telemetry

import (
	"flag"
	"fmt"
	"maps"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/core/member/overlay"
)

var update = flag.Bool("update", false, "write the table in docs/reference/metrics.md anew")

// scraped is what a peer without any OTEL_ variable answers to GET /metrics.
func scraped(t *testing.T) string {
	t.Helper()
	t.Setenv("OTEL_BSP_SCHEDULE_DELAY", "10")
	tel := Start(me, nil)
	defer tel.Shutdown(t.Context())
	tel.Observe(busy)
	tel.metrics.healed(&overlay.Event{Outcome: "linked"})
	tel.metrics.processed(&hop, hop.Context)
	w := httptest.NewRecorder()
	tel.Metrics().ServeHTTP(w, httptest.NewRequest("GET", "/metrics", nil))
	if w.Code != 200 {
		t.Fatalf("answers %d: %s", w.Code, w.Body)
	}
	return w.Body.String()
}

// The table of all metrics is that of the instruments.
func TestTableOfMetrics(t *testing.T) {
	const path, head = "../../docs/reference/metrics.md", "| metric and its labels | kind | meaning |\n|---|---|---|\n"
	page := scraped(t)
	kinds, labels := map[string]string{}, map[string][]string{}
	for _, m := range regexp.MustCompile(`(?m)^# TYPE (\S+) (\S+)$`).FindAllStringSubmatch(page, -1) {
		kinds[m[1]] = m[2]
	}
	for _, m := range regexp.MustCompile(`(?m)^(\w+)\{(.*)\} `).FindAllStringSubmatch(page, -1) {
		name := strings.TrimSuffix(strings.TrimSuffix(strings.TrimSuffix(m[1], "_bucket"), "_sum"), "_count")
		for _, l := range regexp.MustCompile(`(\w+)="`).FindAllStringSubmatch(m[2], -1) {
			if l[1] != "service_instance_id" && l[1] != "le" && !slices.Contains(labels[name], l[1]) {
				labels[name] = append(labels[name], l[1])
			}
		}
	}
	help := map[string]string{}
	for _, m := range regexp.MustCompile(`(?m)^# HELP (\S+) (.*)$`).FindAllStringSubmatch(page, -1) {
		help[m[1]] = m[2]
	}
	table := head
	for _, name := range slices.Sorted(maps.Keys(kinds)) {
		if name != "target_info" {
			series := name
			if len(labels[name]) > 0 {
				series += "{" + strings.Join(labels[name], ", ") + "}"
			}
			table += fmt.Sprintf("| `%s` | %s | %s |\n", series, kinds[name], help[name])
		}
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	before, old, _ := strings.Cut(string(text), head)
	old, after, _ := strings.Cut(old, "\n\n")
	if *update {
		if err := os.WriteFile(path, []byte(before+table+"\n"+after), 0o644); err != nil {
			t.Fatal(err)
		}
	} else if head+old+"\n" != table {
		t.Errorf("%s is out of date: go test ./peer/telemetry -run Table -update", path)
	}
}

// Alerts and dashboard ask for metrics that there are.
func TestMetricsInUseExist(t *testing.T) {
	page := scraped(t)
	for _, path := range []string{"../deploy/alerts.yaml", "../deploy/dashboard.json"} {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		names := regexp.MustCompile(`\b(hearsay|messaging)_[a-z_]+`).FindAllString(string(text), -1)
		if len(names) < 3 {
			t.Errorf("%s asks for %v only", path, names)
		}
		for _, name := range names {
			if !strings.Contains(page, "\n"+name+"{") && !strings.Contains(page, "{"+name+"=") && !strings.Contains(page, ","+name+"=") {
				t.Errorf("%s asks for %s, which is no metric or label", path, name)
			}
		}
	}
}
