package telemetry

import (
	"os"
	"regexp"
	"testing"
	"time"
)

// A rate needs two samples, and Prometheus takes one a minute by default. Four allow for a failed scrape.
func TestDashboardRatesSpanFourScrapes(t *testing.T) {
	dashboard, err := os.ReadFile("../deploy/dashboard.json")
	if err != nil {
		t.Fatal(err)
	}
	windows := regexp.MustCompile(`\[(\d+[smh])\]`).FindAllSubmatch(dashboard, -1)
	if len(windows) == 0 {
		t.Fatal("the dashboard has no rates")
	}
	for _, window := range windows {
		span, err := time.ParseDuration(string(window[1]))
		if err != nil || span < 4*time.Minute {
			t.Errorf("a rate over %s can be empty (%v)", window[1], err)
		}
	}
}
