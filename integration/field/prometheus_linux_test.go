package field_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"hearsay/internal/testkit"
)

// A reader is away for longer than messages are retained, and is told of the loss right after its restart. So its counter is
// above 0 when Prometheus first sees it, and never rises.
func TestPrometheusAlertsOfALossRightAfterARestart(t *testing.T) {
	t.Parallel()
	testkit.NeedTool(t, "prometheus", "prometheus")
	h := newHost(t, "monitored")
	dir := t.TempDir()
	flags := []string{"--interface", "lo", "--retain", "2s"}
	publisher := h.peer("publisher", append(flags, "--metrics", "127.0.0.1:7070")...)
	readerFlags := slices.Concat(flags, []string{"--metrics", "127.0.0.1:7071", "--resume", filepath.Join(dir, "position"), "--json"})
	reader := h.peer("reader", readerFlags...)
	reader.waitLog("link up")
	publisher.publish("first")
	reader.waitOutput("first")
	reader.stop(syscall.SIGTERM)

	for i := range 20 {
		publisher.publish(fmt.Sprint("gone ", i))
	}
	testkit.Eventually(t, patience, "the messages have expired", func() bool {
		m := publisher.status().Messages
		return m.Published == 21 && m.Retained == 0
	})
	// Prometheus cannot reach the reader until the loss is counted, so the test does not depend on when it scrapes.
	h.nft("table inet scrapes { chain in { type filter hook input priority 0; tcp dport 7071 reject with tcp reset; }; }")
	startPrometheus(h, dir, "127.0.0.1:7070", "127.0.0.1:7071")
	reader = h.peer("reader", readerFlags...)
	reader.waitLog("link up")
	publisher.publish("last")
	reader.waitOutput(`"missed":20`)
	h.sh("nft delete table inet scrapes")

	var firing []string
	testkit.Eventually(t, patience, "an alert fires, and both peers were scraped", func() bool {
		firing = query(h, `ALERTS{alertstate="firing"}`)
		return len(firing) > 0 && len(query(h, "count_over_time(hearsay_reader_gaps_total[1m]) > 2")) == 2
	})
	if want := []string{"HearsayMessagesLost 127.0.0.1:7071"}; !slices.Equal(firing, want) {
		t.Errorf("%q fire, want %q", firing, want)
	}
}

// startPrometheus starts one with the project's rules.
func startPrometheus(h *host, dir string, targets ...string) {
	rules, err := filepath.Abs("../../peer/deploy/alerts.yaml")
	if err == nil {
		_, err = os.ReadFile(rules) // so that `go test` runs again when they change
	}
	if err != nil {
		h.t.Fatal(err)
	}
	startPrometheusWith(h, dir, rules, targets...)
}

// startPrometheusWith starts one with the rules in a file.
func startPrometheusWith(h *host, dir, rules string, targets ...string) {
	config := fmt.Sprintf(`global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%q]
scrape_configs: [{job_name: hearsay, static_configs: [{targets: ["%s"]}]}]
`, rules, strings.Join(targets, `", "`))
	file := filepath.Join(dir, "prometheus.yaml")
	if err := os.WriteFile(file, []byte(config), 0o600); err != nil {
		h.t.Fatal(err)
	}
	h.start("prometheus", "prometheus", "--config.file="+file, "--storage.tsdb.path="+filepath.Join(dir, "tsdb"), "--web.listen-address=127.0.0.1:9090")
}

// query returns the alert's name and the instance of each series. It returns none while Prometheus starts.
func query(h *host, expression string) (series []string) {
	out, _ := h.run("curl", "-s", "127.0.0.1:9090/api/v1/query", "--data-urlencode", "query="+expression)
	var answer struct {
		Data struct {
			Result []struct{ Metric map[string]string }
		}
	}
	if json.Unmarshal([]byte(out), &answer) != nil {
		return nil
	}
	for _, r := range answer.Data.Result {
		series = append(series, r.Metric["alertname"]+" "+r.Metric["instance"])
	}
	return series
}
