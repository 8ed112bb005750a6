package main

import (
	"context"
	"iter"
	"log"
	"strings"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// stream is a JetStream file stream with the default settings: one replica, and a sync every two minutes. Each reader has its
// own connection.
type stream struct {
	server *server.Server
	js     jetstream.JetStream
}

func openJetStream(dir string) system {
	s, err := server.NewServer(&server.Options{DontListen: true, NoSigs: true, JetStream: true, StoreDir: dir})
	must(err)
	s.Start()
	if !s.ReadyForConnections(10 * time.Minute) {
		log.Fatal("the server does not start")
	}
	made := &stream{server: s}
	made.js = made.connect()
	_, err = made.js.CreateStream(context.Background(), jetstream.StreamConfig{Name: "LOG", Subjects: []string{"plant.>", "alarm.>", "live.>"}})
	must(err)
	return made
}

func (s *stream) connect() jetstream.JetStream {
	conn, err := nats.Connect("", nats.InProcessServer(s.server))
	must(err)
	js, err := jetstream.New(conn, jetstream.WithDefaultTimeout(10*time.Minute),
		jetstream.WithPublishAsyncErrHandler(func(_ jetstream.JetStream, _ *nats.Msg, err error) { must(err) }))
	must(err)
	return js
}

func subject(topic string) string { return strings.ReplaceAll(topic, "/", ".") }

func (s *stream) publish(topic string, text []byte) {
	_, err := s.js.PublishAsync(subject(topic), text, jetstream.WithStallWait(time.Minute))
	must(err)
}

func (s *stream) flush() { <-s.js.PublishAsyncComplete() }

func (s *stream) read(topic string, since time.Time) iter.Seq[[]byte] {
	cfg := jetstream.ConsumerConfig{FilterSubject: subject(topic), AckPolicy: jetstream.AckNonePolicy, MemoryStorage: true}
	if !since.IsZero() {
		cfg.DeliverPolicy = jetstream.DeliverByStartTimePolicy
		cfg.OptStartTime = &since
	}
	return func(yield func([]byte) bool) {
		js := s.connect()
		defer js.Conn().Close()
		consumer, err := js.CreateConsumer(context.Background(), "LOG", cfg)
		must(err)
		messages, err := consumer.Messages()
		must(err)
		defer messages.Stop()
		for more := true; more; {
			m, err := messages.Next()
			must(err)
			more = yield(m.Data())
		}
	}
}

func (s *stream) close() {
	s.flush()
	s.server.Shutdown()
	s.server.WaitForShutdown()
}
