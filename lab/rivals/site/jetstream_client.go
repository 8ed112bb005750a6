//go:build linux

package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"os"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

func dialStream(addr string) jetstream.JetStream {
	conn := must(nats.Connect(addr, nats.RootCAs(certFile), nats.NoReconnect()))
	failed := func(_ jetstream.JetStream, _ *nats.Msg, err error) { check(err) }
	return must(jetstream.New(conn, jetstream.WithPublishAsyncErrHandler(failed)))
}

// sendToStream does not wait for one acknowledgement before it publishes the next line.
func sendToStream(addr string) {
	js := dialStream(addr)
	lines := bufio.NewScanner(os.Stdin)
	for lines.Scan() {
		must(js.PublishAsync(topic, bytes.Clone(lines.Bytes()), jetstream.WithStallWait(roundLimit)))
	}
	check(lines.Err())
	<-js.PublishAsyncComplete()
}

func readStream(addr string) {
	js := dialStream(addr)
	arrived := make(chan []byte, window)
	must(localConsumer(js).Consume(func(m jetstream.Msg) { arrived <- m.Data() }, jetstream.PullMaxMessages(window)))
	printArrivals(arrived)
}

// localConsumer returns a consumer on the client's own server. Like `hearsay listen`, it neither
// acknowledges messages nor saves its position.
func localConsumer(js jetstream.JetStream) (consumer jetstream.Consumer) {
	ctx := context.Background()
	config := jetstream.ConsumerConfig{AckPolicy: jetstream.AckNonePolicy, MemoryStorage: true, Replicas: 1}
	until(func() (err error) {
		consumer, err = js.CreateConsumer(ctx, streamName, config)
		if err != nil {
			return err
		}
		info := consumer.CachedInfo()
		if info.Cluster == nil || info.Cluster.Leader == js.Conn().ConnectedServerName() {
			return nil
		}
		check(js.DeleteConsumer(ctx, streamName, info.Name))
		return errors.New("the cluster keeps placing the consumer on another server")
	})
	return consumer
}

// printArrivals prints the messages that have arrived together in one write, as `hearsay listen` does.
func printArrivals(arrived <-chan []byte) {
	out := bufio.NewWriterSize(os.Stdout, 64<<10)
	for text := range arrived {
		must(out.Write(text))
		check(out.WriteByte('\n'))
		if len(arrived) == 0 {
			check(out.Flush())
		}
	}
}
