package telemetry

import (
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
)

// limitedMesh is the limiters of peers that hear each other's traced messages one tick later.
type limitedMesh struct {
	peers  []limiter
	now    time.Time
	traced int
}

func newLimitedMesh(peers int, limit float64) *limitedMesh {
	m := &limitedMesh{peers: make([]limiter, peers), now: t0}
	for i := range m.peers {
		m.peers[i].setLimit(limit)
	}
	return m
}

// run has the first publishers peers publish at the same instants, rate messages a second in all.
func (m *limitedMesh) run(publishers, rate int, d time.Duration) {
	tick := time.Second * time.Duration(publishers) / time.Duration(rate)
	for end := m.now.Add(d); m.now.Before(end); m.now = m.now.Add(tick) {
		var traced []int
		for i := range publishers {
			if m.peers[i].admit(m.now, false) {
				traced = append(traced, i)
			}
		}
		m.traced += len(traced)
		for _, from := range traced {
			for i := range m.peers {
				if i != from {
					m.peers[i].observe(m.now)
				}
			}
		}
	}
}

func TestTheLimitHoldsForTheWholeMesh(t *testing.T) {
	nightly.Long(t)
	const want = traceBurst + 10*600
	for _, test := range []struct{ peers, publishers, rate int }{{20, 1, 200}, {20, 20, 200}, {6, 6, 3000}} {
		m := newLimitedMesh(test.peers, 10)
		m.run(test.publishers, test.rate, 10*time.Minute)
		if m.traced < want-traceDebt || m.traced > want+traceDebt {
			t.Errorf("%+v: %d messages are traced in ten minutes, want about %d", test, m.traced, want)
		}
	}
}

func TestByDefaultAThousandASecondAreAllTraced(t *testing.T) {
	m := newLimitedMesh(6, defaultTraceLimit)
	m.run(1, 1000, time.Minute)
	if m.traced != 60_000 {
		t.Errorf("%d of 60000 are traced", m.traced)
	}
}

func TestAQuietPublisherIsTracedBesideABusyOne(t *testing.T) {
	m := newLimitedMesh(2, 10)
	for range 20 {
		m.run(1, 5000, 11*time.Second)
		if !m.peers[1].admit(m.now, false) {
			t.Fatalf("after %v its message has no trace", m.now.Sub(t0))
		}
	}
	if m.peers[0].refused.Load() == 0 {
		t.Error("the busy one counts no message without a trace")
	}
}

func TestTraceLimitSetting(t *testing.T) {
	for value, want := range map[string]float64{"": defaultTraceLimit, "10": 10, "0.5": 0.5, "None": noTraceLimit} {
		if got, warning := readTraceLimit(func(string) string { return value }); got != want || warning != "" {
			t.Errorf("%q is read as %v with the warning %q, want %v", value, got, warning, want)
		}
	}
	for _, value := range []string{"0", "-1", "many", "NaN", "Inf"} {
		if got, warning := readTraceLimit(func(string) string { return value }); got != defaultTraceLimit || !strings.Contains(warning, traceLimitName+"="+value) {
			t.Errorf("%q is read as %v with the warning %q, want the default and a warning", value, got, warning)
		}
	}
	m := newLimitedMesh(1, noTraceLimit)
	m.run(1, 100_000, time.Second)
	if m.traced != 100_000 {
		t.Errorf("without a limit %d of 100000 are traced", m.traced)
	}
}

func TestAHugeQueueIsCutDown(t *testing.T) {
	s, warnings := readBatch(func(name string) string { return map[string]string{"OTEL_BSP_MAX_QUEUE_SIZE": "2000000000"}[name] })
	if s.queue != maxQueue || len(warnings) != 1 {
		t.Errorf("the queue has %d places, with the warnings %q; want %d and one", s.queue, warnings, maxQueue)
	}
}
