package loopback

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"hearsay/peer/node"
)

const (
	// envTransient has a peer publish and count transient messages in place of events.
	envTransient = "LOOPBACK_TRANSIENT"
	// kindsPeers is the size of the mesh in the benchmarks of this file.
	kindsPeers = 6
	// chatterRate is how many transient messages a second run beside the events that are timed.
	chatterRate = 10_000
)

// BenchmarkTransient compares deliveries of transient messages a second with NATS core, once their logs are full.
func BenchmarkTransient(b *testing.B) {
	peers := startGroup(b, "hearsay", kindsPeers, envTransient+"=1")
	nats := startGroup(b, "nats", kindsPeers)
	peers.run(burst(32<<20, 1<<10, 1))
	for _, r := range []round{burst(48<<20, 100, 1), burst(48<<20, 1<<10, 1)} {
		b.Run(fmt.Sprintf("bytes=%d", r.size), func(b *testing.B) {
			f := figures{}
			for b.Loop() {
				ours, theirs := peers.run(r).rate(), nats.run(r).rate()
				f.add("hearsay-deliveries/s", ours)
				f.add("nats-deliveries/s", theirs)
				f.add("hearsay-of-nats", ours/theirs)
			}
			f.report(b)
		})
	}
}

// BenchmarkChatter compares the 99th percentile of an event's time to the last peer, with and without transient messages from
// the same publisher. It also reports how many of those each peer got a second.
func BenchmarkChatter(b *testing.B) {
	g := startGroup(b, "hearsay", kindsPeers)
	quiet := round{messages: 600, size: 100, publishers: 1, every: 5 * time.Millisecond}
	loud := quiet
	loud.chatter = chatterRate
	f := figures{}
	for b.Loop() {
		without, with := g.run(quiet), g.run(loud)
		f.add("quiet-p99-µs", float64(without.p99.Microseconds()))
		f.add("chatter-p99-µs", float64(with.p99.Microseconds()))
		f.add("chatter-of-quiet", float64(with.p99)/float64(without.p99))
		f.add("chatter/s", float64(with.chatter)/(kindsPeers-1)/with.took.Seconds())
	}
	f.report(b)
}

// chat publishes so many transient messages a second, until stop is called.
func (p peer) chat(rate int) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() {
		post := node.Post{Topic: "sensors/hall", Transient: true, Text: make([]byte, 100)}
		began := time.Now()
		for i := 0; ctx.Err() == nil; i++ {
			time.Sleep(time.Until(began.Add(time.Duration(i) * time.Second / time.Duration(rate))))
			_, err := p.node.Send(context.Background(), post)
			must(err)
		}
	})
	return func() {
		cancel()
		done.Wait()
	}
}

// withoutChatter returns the events among some messages, and counts the others.
func (c *counter) withoutChatter(messages []node.Message) []node.Message {
	events := 0
	for i := range messages { // without a copy where all are events, since their rate is measured too
		if messages[i].Transient {
			continue
		}
		if i != events {
			messages[events] = messages[i]
		}
		events++
	}
	c.chatter.Add(int64(len(messages) - events))
	return messages[:events]
}

func p99(of []int64) int64 { return slices.Sorted(slices.Values(of))[len(of)*99/100] }
