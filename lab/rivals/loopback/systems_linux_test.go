package loopback

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strconv"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"hearsay/peer/node"
	"hearsay/peer/telemetry"
)

// systems start one process of each kind.
var systems = map[string]func(upstream []string, heard *counter) member{
	"tree":        startRelay,
	"hearsay":     startPeer,
	"nats":        startClient,
	"nats-server": startServer,
	"jetstream":   startStreamServer,
	"file":        startFile,
}

type peer struct{ node *node.Node }

func startPeer(join []string, heard *counter) member {
	logBytes, _ := strconv.Atoi(os.Getenv(envLogBytes)) // unset is the default
	cfg := node.Config{ID: node.NewID(), Listen: "127.0.0.1:0", NoMulticast: true, Join: join, RetainBytes: logBytes, Data: ownFolder()}
	tel := telemetry.Start(telemetry.Resource{ID: cfg.ID, Name: "loopback"}, slog.Default())
	if tel.Enabled() {
		cfg.Telemetry = tel
	}
	n, err := node.Start(cfg)
	must(err)
	sub := n.Subscribe()
	go func() {
		for {
			messages, err := sub.Next(context.Background())
			must(err)
			if missed := sub.Missed(); missed > 0 {
				status, _ := n.Status(context.Background())
				must(fmt.Errorf("the reader missed %d messages: %+v", missed, status))
			}
			heard.add(len(messages), func(i int) []byte { return messages[i].Text })
		}
	}()
	return peer{n}
}

func (p peer) addr() string { return p.node.Addr().String() }
func (p peer) flush()       {}

func (p peer) publish(message []byte) {
	_, err := p.node.Publish(context.Background(), message)
	must(err)
	if p.node.Saves() {
		must(p.node.Sync(context.Background()))
	}
}

type client struct{ conn *nats.Conn }

func startClient(servers []string, heard *counter) member {
	conn, err := nats.Connect(servers[0], nats.NoEcho())
	must(err)
	sub, err := conn.Subscribe("bench", func(m *nats.Msg) { heard.add(1, func(int) []byte { return m.Data }) })
	must(err)
	must(sub.SetPendingLimits(-1, -1))
	must(conn.Flush())
	return client{conn}
}

func (c client) addr() string           { return "client" }
func (c client) publish(message []byte) { must(c.conn.Publish("bench", message)) }
func (c client) flush()                 {} // the client does that by itself

type broker struct{ server *server.Server }

func startServer([]string, *counter) member {
	// A slow client is not dropped: every system delivers everything.
	s, err := server.NewServer(&server.Options{Host: "127.0.0.1", Port: -1, NoSigs: true, MaxPending: 1 << 30, WriteDeadline: time.Minute})
	must(err)
	s.Start()
	if !s.ReadyForConnections(time.Minute) {
		must(errors.New("the server does not start"))
	}
	return broker{s}
}

func (b broker) addr() string   { return b.server.ClientURL() }
func (b broker) publish([]byte) {}
func (b broker) flush()         {}
