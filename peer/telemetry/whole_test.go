package telemetry

import (
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// publishAmongSix has one of six real nodes publish bursts of messages, 10 ms apart. It returns how many messages have a
// trace, and fails unless each of those is whole.
func publishAmongSix(t *testing.T, bursts, each int) (traced int) {
	t.Setenv("OTEL_METRICS_EXPORTER", "none")
	t.Setenv("OTEL_LOGS_EXPORTER", "none")
	const peers = 6
	c := collect(t, "127.0.0.1:0")
	var nodes []*node.Node
	var tels []*Telemetry
	first := nodetest.Addr(t)
	for i := range peers {
		tel, _ := begin(t, "http://"+c.addr)
		cfg := node.Config{Name: fmt.Sprint("peer-", i), Listen: first, NoMulticast: true, Telemetry: tel}
		if i > 0 {
			cfg.Listen = nodetest.Addr(t)
			cfg.Join = []string{first}
		}
		n, err := node.Start(cfg)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = n.Close() })
		nodes = append(nodes, n)
		tels = append(tels, tel)
	}
	await := func(what string, ok func(*node.Status) bool) {
		for _, n := range nodes {
			c.until(t, what, func() bool {
				s, err := n.Status(t.Context())
				return err == nil && ok(&s)
			})
		}
	}
	await("link", func(s *node.Status) bool { return len(s.Links) > 0 })
	for range bursts {
		for range each {
			if _, err := nodes[0].Publish(t.Context(), []byte("hello")); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(10 * time.Millisecond)
	}
	await("delivery of all", func(s *node.Status) bool { return s.Messages.Published+s.Messages.Delivered == uint64(bursts*each) })
	for i, n := range nodes {
		_ = n.Close() // the last one has no peer left to hand over to
		if err := tels[i].Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	published := map[wire.TraceID]bool{}
	delivered := map[wire.TraceID]int{}
	for _, s := range c.spans {
		id := wire.TraceID(s.TraceId)
		switch {
		case s.Name == namePublish:
			published[id] = true
		case s.Name == nameProcess && textOf(s, "hearsay.outcome") == "delivered":
			delivered[id]++
		}
	}
	for id := range published {
		if delivered[id] != peers-1 {
			t.Fatalf("trace %v has %d deliveries, want %d", id, delivered[id], peers-1)
		}
	}
	if len(delivered) != len(published) {
		t.Fatalf("%d traces lack their publication", len(delivered)-len(published))
	}
	return len(published)
}

func TestAtAThousandASecondEveryMessageHasAWholeTrace(t *testing.T) {
	if traced := publishAmongSix(t, 300, 10); traced != 3000 {
		t.Errorf("%d of 3000 messages have a trace", traced)
	}
}

func TestUnderOverloadThereAreFewerTracesAndEachIsWhole(t *testing.T) {
	t.Setenv(traceLimitName, "100")
	if traced := publishAmongSix(t, 50, 1000); traced < traceBurst || traced > 25_000 {
		t.Errorf("%d of 50000 messages have a trace, want the burst and a few more", traced)
	}
}
