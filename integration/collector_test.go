package integration_test

import (
	"testing"
	"time"

	"hearsay/internal/nightly"
)

// Tracing never affects delivery: what takes the traces dies and comes back under traffic, first the collector, then Jaeger
// behind it, and the mesh does not notice.
//
//	1 ─ 2 ─ 3
//	│ ╳ │ ╳ │ ───► ╳ otel-collector ───► ╳ jaeger
//	4 ─ 5 ─ 6
func TestCollector(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	m, collector, jaeger := traced(t)
	before := m.heals()
	m.chatter(60*time.Millisecond, m.alive()...)
	for _, s := range []*service{collector, jaeger} {
		s.kill()
		long := 12 * time.Second // an exporter gives up in ten
		if s == jaeger {
			long = 5 * time.Second // it is the collector that must bear this
		}
		m.stay(long, []int{1, 2, 3, 4, 5, 6})
		m.sayAll("is anybody watching?")
		s.start()
	}
	m.hush()
	m.waitAllHeard(healTime)
	if after := m.heals(); after != before {
		t.Errorf("%d links were lost and replaced while the collector and Jaeger were down", after-before)
	}

	// What was said while nobody watched may have no trace. What is said now has one.
	m.sayAll("smile") // so that every peer is in Jaeger's list again, whose memory died with it
	m.awaitMessageTree(jaegerAt(jaeger), 1, "")
}

// heals is how often peers have replaced a link that was lost.
func (m *mesh) heals() (n uint64) {
	m.t.Helper()
	for _, p := range m.alive() {
		n += m.status(p).Healed.Count
	}
	return n
}
