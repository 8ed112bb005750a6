package main

import (
	"context"
	"fmt"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/node"
)

// workload is one case of the budget.
type workload struct {
	name  string
	peers int
	saves bool // each peer has a data folder
	keyed bool // the mesh has a key
	count int  // how many operations are counted: deliveries, requests or idle seconds

	// prepare opens the subscriptions. It returns a function that makes count operations, and waits for them.
	prepare func(t *testing.T, peers []*node.Node) func(count int)
}

var workloads = []workload{
	{name: "publish", peers: 2, count: 5000, prepare: stream{publish: true}.prepare},
	{name: "send", peers: 2, count: 5000, prepare: stream{topics: []string{""}}.prepare},
	{name: "topics", peers: 2, count: 5000, prepare: stream{topics: prices(100), filters: []string{"prices/#"}}.prepare},
	{name: "idle-readers", peers: 2, count: 5000, prepare: stream{topics: []string{"busy"}, filters: []string{"busy"}, idle: 1000}.prepare},
	{name: "saved", peers: 2, saves: true, count: 5000, prepare: stream{publish: true}.prepare},
	{name: "six-peers", peers: 6, count: 5000, prepare: stream{publish: true, allPublish: true}.prepare},
	{name: "request", peers: 2, count: 200, prepare: requests},
	{name: "paced", peers: 2, count: 500, prepare: paced{}.prepare},
	{name: "paced-six", peers: 6, count: 1000, prepare: paced{}.prepare},
	{name: "paced-acked", peers: 2, saves: true, count: 200, prepare: paced{copies: 1}.prepare},
	{name: "paced-value", peers: 2, count: 500, prepare: paced{keep: true}.prepare},
	{name: "keyed", peers: 2, keyed: true, count: 5000, prepare: stream{publish: true}.prepare},
	{name: "paced-keyed", peers: 2, keyed: true, count: 500, prepare: paced{}.prepare},
	{name: "idle-stream", peers: 2, count: 30 * idleStreamCount, prepare: idleStreams},
}

var (
	ctx     = context.Background()
	payload = make([]byte, 100)
)

func prices(count int) []string {
	var topics []string
	for i := range count {
		topics = append(topics, fmt.Sprintf("prices/%d/milk", i))
	}
	return topics
}

// stream publishes bursts of messages. All other peers read a burst before the next one begins.
type stream struct {
	publish    bool     // use Publish instead of Send
	topics     []string // the topics that Send uses in turn
	filters    []string // the filters of each peer's reader
	idle       int      // how many further readers the second peer has, whose filters match no message
	allPublish bool     // the peers take turns to publish; otherwise the first publishes all
}

// burstDeliveries is how many deliveries a burst makes.
const burstDeliveries = 250

func (s stream) prepare(_ *testing.T, peers []*node.Node) func(count int) {
	for i := range s.idle {
		must(peers[1].Listen(node.ListenOptions{Topics: []string{fmt.Sprint("idle/", i)}}))
	}
	var readers []*node.Subscription
	for _, p := range peers {
		readers = append(readers, must(p.Listen(node.ListenOptions{Topics: s.filters})))
	}
	burst := burstDeliveries / (len(peers) - 1)
	publisher := 0
	return func(count int) {
		for range count / burstDeliveries {
			s.send(peers[publisher], burst)
			synctest.Wait()
			for i, reader := range readers {
				if i != publisher {
					read(reader, burst)
				}
			}
			if s.allPublish {
				publisher = (publisher + 1) % len(peers)
			}
		}
		for _, p := range peers {
			if p.Saves() {
				check(p.Sync(ctx))
			}
		}
		synctest.Wait()
	}
}

func (s stream) send(from *node.Node, count int) {
	for i := range count {
		if s.publish {
			must(from.Publish(ctx, payload))
		} else {
			must(from.Send(ctx, node.Post{Topic: s.topics[i%len(s.topics)], Text: payload}))
		}
	}
}

func read(reader *node.Subscription, count int) {
	for count > 0 {
		count -= len(must(reader.Next(ctx)))
	}
}

// paced sends one message at a time, as a site does.
type paced struct {
	copies int
	keep   bool
}

// pace is the interval between two such messages.
const pace = 10 * time.Millisecond

func (s paced) prepare(_ *testing.T, peers []*node.Node) func(count int) {
	var readers []*node.Subscription
	for _, p := range peers[1:] {
		readers = append(readers, must(p.Listen(node.ListenOptions{Topics: []string{"prices/#"}})))
	}
	topics := prices(100)
	text := make([]byte, len(payload))
	var sent int64
	return func(count int) {
		for i := range count / len(readers) {
			sent++
			copy(text, strconv.AppendInt(text[:0], sent, 10)) // Each value differs from the last.
			must(peers[0].Send(ctx, node.Post{Topic: topics[i%len(topics)], Text: text, Copies: s.copies, Keep: s.keep}))
			for _, reader := range readers {
				read(reader, 1)
			}
			time.Sleep(pace)
		}
		synctest.Wait()
	}
}

// requests makes the first peer ask the second, one request at a time.
func requests(_ *testing.T, peers []*node.Node) func(count int) {
	service := must(peers[1].Listen(node.ListenOptions{Topics: []string{"echo"}}))
	go func() {
		for request := range service.All(ctx) {
			must(peers[1].Reply(ctx, &request, node.Post{Text: request.Text}))
		}
	}()
	return func(count int) {
		for range count {
			answers := must(peers[0].Ask(ctx, node.Post{Topic: "echo", Text: payload, TTL: node.MaxAskFor, Hidden: true}))
			must(answers.Next())
			answers.Close()
			synctest.Wait()
		}
	}
}
