package telemetry

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"testing"
	"time"

	metricspb "go.opentelemetry.io/proto/otlp/metrics/v1"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// points are the values of a metric that counts, by the values of its attributes.
func points(m *metricspb.Metric) map[string]int {
	p := map[string]int{}
	for _, d := range m.GetSum().GetDataPoints() {
		labels := ""
		for _, kv := range d.Attributes {
			labels += "/" + fmt.Sprint(values(d.Attributes)[kv.Key])
		}
		p[labels] = int(d.GetAsInt())
	}
	return p
}

// busy is the status of a peer that has something to tell by every metric.
func busy(context.Context) (node.Status, error) {
	return node.Status{
		Root: string(me.ID), Keys: []string{"7c1f09aa", "e3b5d210"}, AloneMS: 7000,
		Slots: node.SlotStatus{Out: 3, In: 2}, Known: make([]node.KnownStatus, 7),
		Messages: node.MessageStatus{
			Published: 10, Delivered: 20, Duplicates: 5, Relayed: 30, Lost: 1, Grafts: 1, Prunes: 2, Missing: 6, Unread: 8,
			State: node.LogLoading, Awaited: 11,
			Dropped: map[string]uint64{"old": 4, "hold-full": 2}, Retained: 30, RetainedBytes: 3000,
			OldestMS: 40_000, RetainMS: 86_400_000, LeastRetainMS: 600_000, ExpectedRetainMS: 50_000,
			Delays: journal.Delays{Counts: [12]uint64{1: 19, 11: 1}, Sum: 20 * time.Minute},
		},
		SlowMachine: "panel",
		Disk:        &node.DiskStatus{Failing: true, Bytes: 4000, Syncs: 12, SyncUS: 500, Errors: 2, DamagedBytes: 77, MissingSegments: 1},
		MQTT:        &node.MQTTStatus{Connections: 4, Delivered: 9, Refused: map[string]uint64{"password": 2}},
		Space:       node.SpaceStatus{CapacityBytes: 9000, FreeBytes: 90},
		Absent: []node.AbsentMachine{
			{Name: "till", State: "stopped", AwayMS: 60_000},
			{Name: "box", State: "missing", AwayMS: 9000, Vanished: true},
			{Name: "box", State: "missing", AwayMS: 4000, Vanished: true}, // a namesake
		},
		HaltedReaders: []node.HaltedReader{{Name: "mirror", Kind: "reader", Peer: "till", State: "disconnected"}},
		ReaderLags:    []node.ReaderLag{{Name: `"bill\ing"`, Kind: "reader", LagMS: 600_000}},
		Announce:      node.AnnounceStatus{Sent: 8, Heard: 9, OtherKey: 5},
		Bridge:        &node.BridgeStatus{Sent: 3},
		Faults: node.FaultStatus{
			Refused: map[wire.Reason]uint64{wire.ReasonFull: 6}, Ended: map[wire.Reason]uint64{wire.ReasonEOF: 1},
			Limits: map[string]uint64{"passive": 3},
		},
	}, nil
}

func TestMetrics(t *testing.T) {
	t.Setenv("OTEL_METRIC_EXPORT_INTERVAL", "20")
	c := collect(t, "127.0.0.1:0")
	tel, _ := begin(t, "http://"+c.addr)
	tel.Observe(busy)
	tel.Overlay(overlay.Event{Kind: overlay.Healed, Start: at(0), End: at(1500), Outcome: "linked"}) // though unsampled
	tel.Overlay(overlay.Event{Kind: overlay.Healed, Start: at(0), End: at(9000), Outcome: "alone"})  // though no healing
	tel.Broadcast(hop)
	for name, want := range map[string]map[string]int{
		"hearsay.links":                   {"/out": 3, "/in": 2},
		"hearsay.peers.known":             {"": 7},
		"hearsay.mesh.root":               {"/" + string(me.ID): 1},
		"hearsay.keys":                    {"/7c1f09aa": 1, "/e3b5d210": 1},
		"hearsay.alone":                   {"": 7},
		"hearsay.messages.missing":        {"": 6},
		"hearsay.messages.awaited":        {"": 11},
		"hearsay.messages.state":          {"/loading": 1, "/complete": 0, "/alone": 0},
		"hearsay.messages.unread":         {"": 8},
		"hearsay.messages.published":      {"": 10},
		"hearsay.messages.delivered":      {"": 20},
		"hearsay.messages.duplicates":     {"": 5},
		"hearsay.messages.relayed":        {"": 30},
		"hearsay.messages.lost":           {"": 1},
		"hearsay.messages.dropped":        {"/old": 4, "/hold-full": 2},
		"hearsay.retained.messages":       {"": 30},
		"hearsay.retained.size":           {"": 3000},
		"hearsay.retained.age":            {"": 40},
		"hearsay.retention.limit":         {"": 600},
		"hearsay.retention.expected":      {"": 50},
		"hearsay.disk.failing":            {"": 1},
		"hearsay.disk.size":               {"": 4000},
		"hearsay.disk.capacity":           {"": 9000},
		"hearsay.disk.free":               {"": 90},
		"hearsay.machine.away":            {"/till/stopped": 60, "/box/missing": 9},
		"hearsay.machine.slow":            {"/panel": 1},
		"hearsay.machine.vanished":        {"/box": 9},
		"hearsay.disk.syncs":              {"": 12},
		"hearsay.disk.errors":             {"": 2},
		"hearsay.disk.damaged":            {"": 77},
		"hearsay.mqtt.connections":        {"": 4},
		"hearsay.mqtt.refused":            {"/password": 2},
		"hearsay.grafts":                  {"": 1},
		"hearsay.prunes":                  {"": 2},
		"hearsay.announcements.sent":      {"": 8},
		"hearsay.announcements.received":  {"": 9},
		"hearsay.announcements.other_key": {"": 5},
		"hearsay.handshakes.refused":      {"/full/ours": 6},
		"hearsay.links.closed":            {"/eof/theirs": 1},
		"hearsay.limits.met":              {"/passive": 3},
		"hearsay.telemetry.dropped":       {"/events": 0},
	} {
		c.until(t, name, func() bool { return c.metrics[name] != nil })
		c.mu.Lock()
		if got := points(c.metrics[name]); !maps.Equal(got, want) {
			t.Errorf("%s is %v, want %v", name, got, want)
		}
		c.mu.Unlock()
	}
	for name, want := range map[string]float64{"hearsay.heal.duration": 1.5, "messaging.process.duration": 0.003, "hearsay.delivery.duration": 1200} {
		c.until(t, name, func() bool {
			d := c.metrics[name].GetHistogram().GetDataPoints()
			return len(d) == 1 && d[0].Count > 0 && *d[0].Sum == want
		})
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if got := values(c.resource.Attributes)["service.instance.id"]; got != "peer-3-9f2c" {
		t.Errorf("metrics come from %v", got)
	}
}

// An event loop that does not answer costs the counters, and no goroutine.
func TestSnapshotThatDoesNotCome(t *testing.T) {
	t.Setenv("OTEL_METRIC_EXPORT_INTERVAL", "20")
	c := collect(t, "127.0.0.1:0")
	tel, _ := begin(t, "http://"+c.addr)
	asked := make(chan struct{}, 1)
	tel.Observe(func(ctx context.Context) (node.Status, error) {
		signal(asked)
		<-ctx.Done()
		return node.Status{}, ctx.Err()
	})
	<-asked
	ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
	defer cancel()
	begun := time.Now()
	tel.Shutdown(ctx)
	if took := time.Since(begun); took > retryFor/2 {
		t.Errorf("Shutdown took %v", took)
	}
}

// What does not fit is counted, and the count is told even where the spans cannot be.
func TestOverflowIsCounted(t *testing.T) {
	t.Setenv("OTEL_METRIC_EXPORT_INTERVAL", "20")
	t.Setenv("OTEL_BSP_MAX_QUEUE_SIZE", "100")
	c := collect(t, "127.0.0.1:0")
	t.Setenv("OTEL_EXPORTER_OTLP_METRICS_ENDPOINT", "http://"+c.addr)
	tel, _ := begin(t, "http://"+mute(t))
	tel.Observe(func(context.Context) (node.Status, error) { return node.Status{}, errors.New("not now") })
	for range 1000 {
		tel.Broadcast(hop)
	}
	c.until(t, "word of the drops", func() bool {
		m := c.metrics["hearsay.telemetry.dropped"]
		return m != nil && points(m)["/events"] > 0
	})
	if n := tel.events.dropped(); n > 900 {
		t.Errorf("%d of 1000 were dropped, though there was room for 100", n)
	}
}
