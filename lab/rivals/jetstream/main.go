// Command jetstream is NATS with JetStream: a stream with three replicas, on three of the machines.
//
//   - Three servers, since the manual wants an odd number, and a majority of them for each message. A cut leaves two of
//     them, 1 and 2, on one side, and 4 on the other.
//   - A publisher gives each message an ID, and publishes it again until the stream has acknowledged it. Within the
//     duplicate window, two minutes by default, the stream takes it once.
//   - A reader is an ordered consumer: it finds gaps by itself, and begins anew where it was.
//   - Clients ping every 5 seconds, not every 2 minutes: so they soon leave a server that they no longer reach.
//   - By default a server syncs its files every two minutes. With plain.Syncs it has `sync_interval: always`.
package main

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"hearsay/lab/rivals/plain"
)

var servers = []int{1, 2, 4}

func main() {
	if slices.Contains(plain.All(0, servers...), plain.Name+":0") {
		serve()
	}
	c, err := nats.Connect("nats://"+strings.Join(plain.All(4222, servers...), ",nats://"),
		nats.RetryOnFailedConnect(true), nats.MaxReconnects(-1), nats.PingInterval(5*time.Second), nats.MaxPingsOutstanding(2))
	plain.Must(err)
	js, err := jetstream.New(c)
	plain.Must(err)
	retain := plain.Retain()
	plain.Until(func() error {
		return within(func(ctx context.Context) error {
			_, err := js.CreateOrUpdateStream(ctx, jetstream.StreamConfig{
				Name: "LAB", Subjects: []string{"lab"}, Replicas: len(servers), MaxAge: retain, Duplicates: min(2*time.Minute, retain),
			})
			return err
		})
	})
	plain.Until(func() error {
		return within(func(ctx context.Context) error {
			consumer, err := js.OrderedConsumer(ctx, "LAB", jetstream.OrderedConsumerConfig{})
			if err == nil {
				_, err = consumer.Consume(func(m jetstream.Msg) { plain.Hear(m.Data()) })
			}
			return err
		})
	})
	plain.Publish(func(message []byte) error {
		h := fnv.New64a()
		h.Write(message)
		id := fmt.Sprintf("%x", h.Sum64())
		plain.Until(func() error {
			return within(func(ctx context.Context) error {
				_, err := js.Publish(ctx, "lab", message, jetstream.WithMsgID(id))
				return err
			})
		})
		return nil
	})
}

func within(do func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	return do(ctx)
}

func serve() {
	s, err := server.NewServer(&server.Options{
		ServerName: plain.Name, Host: "0.0.0.0", Port: 4222, NoSigs: true,
		JetStream: true, StoreDir: plain.Folder(), SyncAlways: plain.Syncs,
		Cluster: server.ClusterOpts{Name: "lab", Host: "0.0.0.0", Port: 6222},
		Routes:  server.RoutesFromStr("nats://" + strings.Join(plain.All(6222, servers...), ",nats://")),
	})
	plain.Must(err)
	s.Start()
	if !s.ReadyForConnections(10 * time.Second) {
		plain.Must(errors.New("the server does not start"))
	}
}
