package node_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// What it takes to compare tables, once the messages of the values have expired.
//
//	go test ./peer/node -run '^$' -bench Rounds -benchtime 5x

// roundsRetain is the least retention, so that only rounds can bring values.
const roundsRetain = time.Second

// countingNetwork counts the bytes of the links that it dials, in both directions.
type countingNetwork struct {
	node.Network
	bytes atomic.Int64
}

type countingConn struct {
	net.Conn
	bytes *atomic.Int64
}

func (n *countingNetwork) Dial(ctx context.Context, to netip.AddrPort) (net.Conn, error) {
	c, err := n.Network.Dial(ctx, to)
	return countingConn{c, &n.bytes}, err
}

func (c countingConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.bytes.Add(int64(n))
	return n, err
}

func (c countingConn) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	c.bytes.Add(int64(n))
	return n, err
}

// awaitStatus waits until a node's status meets a condition.
func awaitStatus(b *testing.B, n *node.Node, condition func(*node.Status) bool) {
	testkit.Succeeds(b, time.Minute, "the status meets the condition", func() error {
		status, err := n.Status(b.Context())
		if err == nil && !condition(&status) {
			return fmt.Errorf("it has %+v", status.Values)
		}
		return err
	})
}

// setAndExpire sets a value for each topic, and waits until the log has none of them.
func setAndExpire(b *testing.B, n *node.Node, topics []string) {
	posts := make([]node.Post, len(topics))
	for i, topic := range topics {
		posts[i] = node.Post{Topic: topic, Keep: true, Text: make([]byte, speedSize)}
	}
	_, err := n.SendAll(b.Context(), posts)
	_, flushErr := n.Values(b.Context(), topics[0]) // it has then published them all
	if err = errors.Join(err, flushErr); err != nil {
		b.Fatal(err)
	}
	awaitStatus(b, n, func(s *node.Status) bool { return s.Messages.Retained == 0 })
}

func startSource(b *testing.B, count int) *node.Node {
	n := startOnLoopback(b, node.Config{Retain: roundsRetain, RetainBytes: 256 << 20})
	b.Cleanup(func() { _ = n.Close() }) // it is alone
	setAndExpire(b, n, numberedTopics(count))
	return n
}

// startCounted starts a node that dials the source.
func startCounted(b *testing.B, source *node.Node, data string) (*node.Node, *countingNetwork) {
	network := &countingNetwork{Network: node.SystemNetwork()}
	join := []string{source.Addr().String()}
	return startOnLoopback(b, node.Config{Retain: roundsRetain, RetainBytes: 256 << 20, Join: join, Network: network, Data: data}), network
}

// load returns how long a newcomer takes until it has answered with all values, and the bytes of its link.
func load(b *testing.B, source *node.Node, count int, data string) (time.Duration, int64) {
	began := time.Now()
	n, network := startCounted(b, source, data)
	defer closeAll(b, n)
	if values, err := n.Values(b.Context()); err != nil || len(values) != count {
		b.Fatalf("the newcomer has %d of %d values: %v", len(values), count, err)
	}
	return time.Since(began), network.bytes.Load()
}

func BenchmarkRoundsNewcomer(b *testing.B) {
	small, large := startSource(b, 10_000), startSource(b, 100_000)
	var times, ratios []float64
	for b.Loop() {
		base, _ := load(b, small, 10_000, "")
		tenfold, _ := load(b, large, 100_000, "")
		times = append(times, base.Seconds()*1000)
		ratios = append(ratios, tenfold.Seconds()/base.Seconds())
	}
	b.ReportMetric(median(times), "newcomer-ms")
	b.ReportMetric(median(ratios), "newcomer:10x")
	b.ReportMetric(0, "ns/op")
}

// A peer returns with a table in which one of 100,000 values is old. All bytes of its link count, until both have had their round.
func BenchmarkRoundsMendOne(b *testing.B) {
	const count = 100_000
	source := startSource(b, count)
	data := b.TempDir()
	_, whole := load(b, source, count, data)
	topics := numberedTopics(count)
	var mends []float64
	for i := 0; b.Loop(); i++ {
		setAndExpire(b, source, topics[i:i+1])
		n, network := startCounted(b, source, data)
		awaitStatus(b, n, func(s *node.Status) bool { return s.Values.Received > 0 })
		time.Sleep(time.Second) // the source may ask too
		mends = append(mends, float64(network.bytes.Load()))
		closeAll(b, n)
	}
	b.ReportMetric(median(mends), "B/mend")
	b.ReportMetric(float64(whole), "B/table")
	b.ReportMetric(100*median(mends)/float64(whole), "%-of-table")
	b.ReportMetric(0, "ns/op")
}
