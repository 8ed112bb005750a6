package node_test

import (
	"context"
	"fmt"
	"runtime"
	"sync"
	"testing"
	"time"

	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// Topics and values, between nodes of one process on loopback. Each benchmark reports ratios within its own run.
//
//	go test ./peer/node -run '^$' -bench Topics -benchtime 5x
//	go test ./peer/node -run '^$' -bench Values -benchtime 5x

const burstMessages = 200_000

func startJoined(b *testing.B, to ...*node.Node) *node.Node {
	cfg := node.Config{Listen: nodetest.Addr(b), NoMulticast: true, RetainBytes: 256 << 20}
	for _, other := range to {
		cfg.Join = append(cfg.Join, other.Addr().String())
	}
	n, err := node.Start(cfg)
	if err != nil {
		b.Fatal(err)
	}
	if len(to) > 0 {
		if err := n.WaitForPeer(b.Context()); err != nil {
			b.Fatal(err)
		}
	}
	return n
}

func closeAll(b *testing.B, nodes ...*node.Node) {
	for _, n := range nodes {
		if err := n.Close(); err != nil {
			b.Log(err) // the last one has no neighbor left
		}
	}
}

func numberedTopics(count int) []string {
	topics := make([]string, count)
	for i := range topics {
		topics[i] = fmt.Sprintf("prices/%d/milk", i)
	}
	return topics
}

// timeBurst publishes on the topics in turn, and returns how long it takes until the readers of a second node have it all. One
// reader takes everything; several share the topics, each with a filter of its own.
func timeBurst(b *testing.B, topics []string, readers int) time.Duration {
	from := startJoined(b)
	to := startJoined(b, from)
	defer closeAll(b, from, to)
	var done sync.WaitGroup
	for i := range readers {
		var options node.ListenOptions
		if readers > 1 {
			options.Topics = []string{fmt.Sprintf("prices/%d/+", i)}
		} else if topics[0] != "" {
			options.Topics = []string{"prices/#"}
		}
		sub, err := to.Listen(options)
		if err != nil {
			b.Fatal(err)
		}
		done.Go(func() { drain(b, sub, burstMessages/readers) })
	}
	runtime.GC()
	text := make([]byte, speedSize)
	began := time.Now()
	for i := range burstMessages {
		if _, err := from.Send(b.Context(), node.Post{Topic: topics[i%len(topics)], Text: text}); err != nil {
			b.Fatal(err)
		}
	}
	done.Wait()
	return time.Since(began)
}

func drain(b *testing.B, sub *node.Subscription, count int) {
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	for count > 0 {
		batch, err := sub.Next(ctx)
		if err != nil {
			b.Errorf("%d messages did not come: %v", count, err)
			return
		}
		count -= len(batch)
	}
}

func BenchmarkTopics(b *testing.B) {
	var plain, one, hundred, thousand, manyTopics time.Duration
	for b.Loop() {
		plain += timeBurst(b, []string{""}, 1)
		one += timeBurst(b, numberedTopics(100), 1)
		hundred += timeBurst(b, numberedTopics(100), 100)
		thousand += timeBurst(b, numberedTopics(1000), 1000)
		manyTopics += timeBurst(b, numberedTopics(10_000), 1)
	}
	b.ReportMetric(float64(b.N*burstMessages)/plain.Seconds(), "plain/s")
	b.ReportMetric(plain.Seconds()/one.Seconds(), "rate:topics/plain")
	b.ReportMetric(one.Seconds()/hundred.Seconds(), "rate:100-readers/1")
	b.ReportMetric(thousand.Seconds()/hundred.Seconds(), "time:1000-readers/100")
	b.ReportMetric(manyTopics.Seconds()/one.Seconds(), "time:10000-topics/100")
}

// valueCosts is what a table takes: to set it, to get it as a newcomer, and the heap of both nodes.
type valueCosts struct {
	set, get time.Duration
	heap     uint64
}

func heapInUse() uint64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}

func (c *valueCosts) add(b *testing.B, count int) {
	topics := numberedTopics(count)
	first := startJoined(b)
	if _, err := first.Values(b.Context()); err != nil {
		b.Fatal(err)
	}
	before := heapInUse()
	began := time.Now()
	for _, topic := range topics {
		if _, err := first.Send(b.Context(), node.Post{Topic: topic, Keep: true, Text: make([]byte, speedSize)}); err != nil {
			b.Fatal(err)
		}
	}
	c.set += time.Since(began)
	time.Sleep(100 * time.Millisecond) // so that they are history to the newcomer
	began = time.Now()
	newcomer := startJoined(b, first)
	b.Cleanup(func() { closeAll(b, first, newcomer) }) // closed nodes are freed late, which would count against the next table
	if values, err := newcomer.Values(b.Context()); err != nil || len(values) != count {
		b.Fatalf("the newcomer has %d of %d values: %v", len(values), count, err)
	}
	c.get += time.Since(began)
	c.heap += heapInUse() - before
}

func BenchmarkValues(b *testing.B) {
	var small, large valueCosts
	for b.Loop() {
		small.add(b, 10_000)
		large.add(b, 100_000)
	}
	b.ReportMetric(float64(small.get.Milliseconds())/float64(b.N), "newcomer-ms")
	b.ReportMetric(float64(b.N*10_000)/small.set.Seconds(), "sets/s")
	b.ReportMetric(float64(small.heap)/float64(b.N*2*10_000), "B/value")
	b.ReportMetric(large.get.Seconds()/small.get.Seconds(), "newcomer:10x")
	b.ReportMetric(large.set.Seconds()/small.set.Seconds(), "set:10x")
	b.ReportMetric(float64(large.heap)/float64(small.heap), "heap:10x")
}
