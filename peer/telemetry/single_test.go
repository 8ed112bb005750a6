package telemetry

import (
	"testing"
	"time"
)

func TestSingleSendsHaveABoundedReserveOfTheirOwn(t *testing.T) {
	m := newLimitedMesh(1, 10)
	busy := &m.peers[0]
	for range 20 {
		m.run(1, 5000, 2*time.Second)
		if !busy.admitSingle(m.now, true) {
			t.Fatalf("after %v a single send has no trace", m.now.Sub(t0))
		}
	}
	m.run(1, 5000, time.Minute)
	traced := 0
	for range 100 {
		if busy.admitSingle(m.now, true) {
			traced++
		}
	}
	if traced != singleBurst {
		t.Errorf("%d of 100 single sends at once are traced, want %d", traced, singleBurst)
	}
}

func TestTraceRecordsSetting(t *testing.T) {
	for value, want := range map[string]bool{"": false, "false": false, "true": true, "often": false} {
		on, warning := readTraceRecords(func(string) string { return value })
		if on != want || (warning != "") != (value == "often") {
			t.Errorf("%q is read as %v with the warning %q", value, on, warning)
		}
	}
}
