//go:build unix

package compat_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/testkit"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// aShopIsUpgradedUnderTraffic replaces the peers of a shop one by one. Each of them sells, serves MQTT,
// has a member of a consumer group, and can run the bridge to an office that keeps its release. The
// office sends orders all the time. Every sale and order must reach both sites, the group, a session
// that moves from peer to peer, and a session that is offline during the whole upgrade.
func aShopIsUpgradedUnderTraffic(t *testing.T, old, current build) {
	officeAddr := nodetest.Addr(t)
	office := newSaver(t, "office")
	office.flags = append(office.flags, "--mqtt", officeAddr)
	office.start(t, old.peer)
	office.awaitAnswer(t)
	shop := newMeshWithFolders(t)
	var brokers []string
	for i, m := range shop {
		brokers = append(brokers, nodetest.Addr(t))
		m.flags = append(m.flags, "--mqtt", brokers[i], "--bridge", officeAddr, "--bridge-id", "shop7",
			"--bridge-out", "trade/sales/#", "--bridge-in", "trade/orders/#")
	}
	startMesh(t, shop, old.peer)
	shop[0].awaitValueOnDisk(t, "trade/orders/#") // the bridge has subscribed

	billed := startBilling(t, shop, old)
	display := newSession(t, "display", brokers)
	archive := newSession(t, "archive", brokers)
	display.follow(t)
	streams := []*stream{{at: office, topic: "trade/orders/office"}}
	for _, m := range shop {
		streams = append(streams, &stream{at: m, topic: "trade/sales/" + m.name})
	}
	for _, s := range streams {
		s.start(t)
	}

	for i, m := range shop {
		wantAll(t, "the group", streams, billed)
		wantAll(t, "the connected session", streams, display.texts)
		sales := streams[1+i]
		must(t, sales.stop())
		m.takeDown(t, shop)
		m.bringBack(t, shop, current.peer)
		sales.start(t)
	}
	awaitTraffic(t, shop)
	for _, s := range streams {
		must(t, s.stop())
	}
	endTraffic(t, shop)

	archive.follow(t)
	wantAll(t, "the group", streams, billed)
	wantAll(t, "the connected session", streams, display.texts)
	wantAll(t, "the offline session", streams, archive.texts)
	for _, m := range append(shop, office) {
		wantAll(t, m.name, streams, m.followTrade(t))
	}
}

// stream publishes numbered events on one topic at one machine.
type stream struct {
	at    *machine
	topic string
	sent  atomic.Int64 // the events 1 to sent were accepted
	stop  func() error // stop returns the error that ended the stream early
}

func (s *stream) text(number int64) string { return fmt.Sprint(s.topic, "#", number) }

func (s *stream) start(t *testing.T) {
	var stopped atomic.Bool
	ended := make(chan error, 1)
	go func() {
		for !stopped.Load() {
			post := node.Post{Topic: s.topic, Text: []byte(s.text(s.sent.Load() + 1))}
			if _, err := s.at.client.Post(t.Context(), post, ""); err != nil {
				ended <- err
				return
			}
			s.sent.Add(1)
			time.Sleep(sendEvery)
		}
		ended <- nil
	}()
	s.stop = func() error {
		stopped.Store(true)
		return <-ended
	}
}

// wantAll waits until a receiver has every event that the streams have sent so far. Duplicates are allowed.
func wantAll(t *testing.T, receiver string, streams []*stream, received func() []string) {
	t.Helper()
	var want []string
	for _, s := range streams {
		testkit.Succeeds(t, patience, s.topic+" has an event", func() error {
			if s.sent.Load() == 0 {
				return os.ErrNotExist
			}
			return nil
		})
		for number := range s.sent.Load() {
			want = append(want, s.text(number+1))
		}
	}
	testkit.Succeeds(t, patience, receiver+" has all sales and orders", func() error {
		got := map[string]bool{}
		for _, text := range received() {
			got[text] = true
		}
		for _, text := range want {
			if !got[text] {
				return fmt.Errorf("it lacks %s, and has %d of %d", text, len(got), len(want))
			}
		}
		return nil
	})
}

// startBilling starts a member of one consumer group at each machine. It returns a function that lists what they have handled.
func startBilling(t *testing.T, shop []*machine, commands build) (handled func() []string) {
	path := filepath.Join(t.TempDir(), "billed")
	out, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	must(t, err)
	defer func() { must(t, out.Close()) }()
	for _, m := range shop {
		member := command(commands.peer, "listen", "trade/#", "--via", m.apiAddr, "--wait", "--history", "--consumer-group", "billing", "--share")
		member.Stdout = out
		must(t, member.Start())
		t.Cleanup(func() {
			_ = member.Process.Kill() // it may have ended
			_ = member.Wait()         // with an error, since it was killed
		})
	}
	return func() []string {
		printed, err := os.ReadFile(path)
		must(t, err)
		return strings.Fields(string(printed))
	}
}

// inbox collects the texts that a goroutine receives.
type inbox struct {
	mu   sync.Mutex
	list []string
}

func (b *inbox) add(text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.list = append(b.list, text)
}

func (b *inbox) texts() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.list
}

// followTrade reads the peer's history of sales and orders, and what follows. It returns a function that lists the texts.
func (m *machine) followTrade(t *testing.T) (texts func() []string) {
	feed, err := m.client.Subscribe(t.Context(), node.ListenOptions{Topics: []string{"trade/#"}, History: true})
	must(t, err)
	var got inbox
	go func() {
		defer feed.Close()
		for line, err := feed.Next(); err == nil; line, err = feed.Next() {
			got.add(line.Text)
		}
	}()
	return got.texts
}

// session is an MQTT client with a persistent session. It subscribes only once, so it gets nothing more if the session is lost.
type session struct {
	inbox
	id      string
	brokers []string
}

// newSession subscribes to all sales and orders at the first broker, and disconnects.
func newSession(t *testing.T, id string, brokers []string) *session {
	s := &session{id: id, brokers: brokers}
	subscribe := packet.Packet{Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: "trade/#", Options: 1}}}
	testkit.Succeeds(t, patience, id+" subscribes", func() error {
		return s.connect(t.Context(), brokers[0], packet.Append(nil, &subscribe, packet.V311))
	})
	return s
}

// follow resumes the session until the test ends. When a connection ends, it tries the next broker.
func (s *session) follow(t *testing.T) {
	go func() {
		for turn := 0; t.Context().Err() == nil; turn++ {
			_ = s.connect(t.Context(), s.brokers[turn%len(s.brokers)], nil) // A peer that is being replaced ends its connections.
			time.Sleep(sendEvery)
		}
	}()
}

// connect sends CONNECT and a request, and then receives and acknowledges messages. It returns nil at a SUBACK.
func (s *session) connect(ctx context.Context, broker string, request []byte) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", broker)
	if err != nil {
		return err
	}
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	connect := packet.Packet{Type: packet.Connect, Login: &packet.Login{Version: packet.V311, ClientID: s.id}}
	if _, err := conn.Write(append(packet.Append(nil, &connect, packet.V311), request...)); err != nil {
		return err
	}
	packets := packet.Reader{From: conn, Version: packet.V311, Limit: 1 << 20}
	for {
		var p packet.Packet
		if err := packets.Read(&p); err != nil || p.Type == packet.Suback {
			return err
		}
		if p.Type != packet.Publish {
			continue
		}
		s.add(string(p.Payload))
		if _, err := conn.Write(packet.Append(nil, &packet.Packet{Type: packet.Puback, ID: p.ID}, packet.V311)); err != nil {
			return err
		}
	}
}
