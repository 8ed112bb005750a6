//go:build linux

package main

import (
	"context"
	"errors"
	"net"
	"os"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// ackEvery is how many messages one acknowledgement covers with the AckAll policy. It is half of the 500 messages that a
// client prefetches.
const ackEvery = 250

// streams is a cluster of three JetStream servers, with one stream that is replicated on all of them. A consumer group is a
// durable pull consumer. Its AckWait is the default of 30 seconds, which must be longer than any job.
type streams struct {
	servers []*process
	addrs   []string
	js      jetstream.JetStream
	ackAll  bool // one acknowledgement covers all earlier messages, so there can be only one worker
}

func serveJetStream(dir, addr, route string, routes []string) {
	port := func(addr string) int {
		parsed, err := net.ResolveTCPAddr("tcp", addr)
		must(err)
		return parsed.Port
	}
	s, err := server.NewServer(&server.Options{
		ServerName: "server-" + addr[strings.Index(addr, ":")+1:], Host: "127.0.0.1", Port: port(addr), JetStream: true, StoreDir: dir,
		Cluster: server.ClusterOpts{Name: "workers", Host: "127.0.0.1", Port: port(route)},
		Routes:  server.RoutesFromStr("nats://" + strings.Join(routes, ",nats://")),
	})
	must(err)
	s.Start()
	s.WaitForShutdown()
	os.Exit(0)
}

func startJetStream(ackAll bool) cluster {
	c := &streams{addrs: freeAddrs(replicas), ackAll: ackAll}
	routes := freeAddrs(replicas)
	for i, route := range routes {
		c.servers = append(c.servers, startProcess("jetstream", os.Args[0], append([]string{newFolder(), c.addrs[i], route}, routes...)...))
	}
	c.js = c.connect(0)
	untilAnswered(func(ctx context.Context) error {
		_, err := c.js.CreateOrUpdateStream(ctx, jetstream.StreamConfig{Name: "WORK", Subjects: []string{"work.>"}, Replicas: replicas})
		return err
	})
	return c
}

// untilAnswered retries a request with a short timeout, because a cluster without a leader drops requests.
func untilAnswered(request func(context.Context) error) {
	until(func() error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		return request(ctx)
	})
}

func (c *streams) connect(machine int) jetstream.JetStream {
	var conn *nats.Conn
	until(func() (err error) {
		conn, err = nats.Connect(c.addrs[machine], nats.NoReconnect())
		return err
	})
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(roundWithin),
		jetstream.WithPublishAsyncErrHandler(func(_ jetstream.JetStream, _ *nats.Msg, err error) { must(err) }))
	must(err)
	return js
}

func (c *streams) machines() []*process { return c.servers }

func (c *streams) publish(topic string, texts []string) {
	for _, text := range texts {
		_, err := c.js.PublishAsync("work."+topic, []byte(text), jetstream.WithStallWait(roundWithin))
		must(err)
	}
	select {
	case <-c.js.PublishAsyncComplete():
	case <-time.After(roundWithin):
		must(errors.New("JetStream does not acknowledge its messages"))
	}
}

func (c *streams) join(machine int, topic string, how style) worker {
	w := &streamWorker{js: c.connect(machine), every: 1}
	cfg := jetstream.ConsumerConfig{Durable: topic, FilterSubject: "work." + topic}
	if c.ackAll {
		cfg.AckPolicy = jetstream.AckAllPolicy
		w.every = ackEvery
	}
	untilAnswered(func(ctx context.Context) (err error) {
		w.consumer, err = w.js.CreateOrUpdateConsumer(ctx, "WORK", cfg)
		return err
	})
	var options []jetstream.PullMessagesOpt
	if how.oneAtATime {
		options = append(options, jetstream.PullMaxMessages(1))
	}
	var err error
	w.messages, err = w.consumer.Messages(options...)
	must(err)
	return w
}

type streamWorker struct {
	js             jetstream.JetStream
	consumer       jetstream.Consumer
	messages       jetstream.MessagesContext
	last           jetstream.Msg
	handled, every int
}

func (w *streamWorker) next() (string, error) {
	for {
		m, err := w.messages.Next()
		if errors.Is(err, jetstream.ErrNoHeartbeat) { // the client pulls again automatically
			continue
		}
		if err != nil {
			return "", err
		}
		w.last = m
		return string(m.Data()), nil
	}
}

func (w *streamWorker) confirm() error {
	if w.handled++; w.handled%w.every != 0 {
		return nil
	}
	return w.last.Ack()
}

func (w *streamWorker) settle() error {
	if w.handled%w.every != 0 {
		return w.last.DoubleAck(context.Background())
	}
	for {
		if info, err := w.consumer.Info(context.Background()); err != nil || info.NumAckPending == 0 {
			return err
		}
	}
}

func (w *streamWorker) crash() { w.js.Conn().Close() }
