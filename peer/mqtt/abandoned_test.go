package mqtt

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/testkit"
	"hearsay/peer/mqtt/internal/mqtttest"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

// pretendPause makes the server conclude that it has just been paused for d.
func (p *peer) pretendPause(d time.Duration) {
	p.server.pauseDetector.mu.Lock()
	defer p.server.pauseDetector.mu.Unlock()
	p.server.pauseDetector.last = time.Now().Add(-d)
}

// sendAll writes packets of MQTT 5 without waiting for any answer.
func sendAll(t *testing.T, conn net.Conn, packets ...*packet.Packet) {
	t.Helper()
	var stream []byte
	for _, p := range packets {
		stream = packet.Append(stream, p, packet.V5)
	}
	_, err := conn.Write(stream)
	must(t, err)
}

// abandon sends packets on a new connection, and closes it.
func (p *peer) abandon(packets ...*packet.Packet) {
	p.lan.t.Helper()
	conn := p.socket()
	sendAll(p.lan.t, conn, packets...)
	must(p.lan.t, conn.Close())
}

func eventPacket(topic, text string) *packet.Packet {
	return &packet.Packet{Type: packet.Publish, Topic: topic, Payload: []byte(text), QoS: 1, ID: 1}
}

func retainedPacket(topic, text string) *packet.Packet {
	p := eventPacket(topic, text)
	p.Retain = true
	return p
}

func TestAnAbandonedConnectionOnlyPublishesItsEvents(t *testing.T) {
	large := strings.Repeat("x", 200_000)
	for name, c := range map[string]struct {
		further []*packet.Packet
		events  []string
	}{
		"nothing":      {},
		"a ping":       {further: []*packet.Packet{{Type: packet.Pingreq}}},
		"a new filter": {further: []*packet.Packet{{Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: "other", Options: 1}}}}},
		"a large one":  {[]*packet.Packet{eventPacket("events", large)}, []string{large}},
		"old values": {
			[]*packet.Packet{retainedPacket("state/plug", "starting"), eventPacket("events", "1"), retainedPacket("power", "old"), eventPacket("events", "2")},
			[]string{"1", "2"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLAN(t, 2, func(l *lan) {
				paused, other := l.peers[0], l.peers[1]
				watcher := other.connect("watcher")
				watcher.subscribe(1, "events")
				moved := other.connect("plug", persistent, withWill("state/plug"))
				moved.subscribe(1, "commands")
				moved.retain("state/plug", "online")
				moved.retain("power", "new")
				time.Sleep(time.Second)

				paused.pretendPause(5 * time.Second)
				paused.abandon(append([]*packet.Packet{connectPacket("plug", withWill("state/plug"))}, c.further...)...)
				paused.connect("patient").say("commands", "on")

				watcher.want(c.events...)
				moved.want("on")
				if list := paused.readers(); len(list) != 1 || !list[0].Connected || !slices.Equal(list[0].Filters, []string{"commands"}) {
					l.t.Errorf("the session has changed: %+v", list)
				}
				for _, p := range l.peers {
					if state, power := p.value("state/plug"), p.value("power"); state != "online" || power != "new" {
						l.t.Errorf("the values are %q and %q", state, power)
					}
				}
				if refused := paused.status().MQTT.Refused; refused["abandoned"] != 1 || paused.server.aheadBytes.Load() != 0 {
					l.t.Errorf("the refusals are %v, and %d bytes are still counted", refused, paused.server.aheadBytes.Load())
				}
			})
		})
	}
}

func TestASensorThatNeverWaitsSetsItsValuesAtAPausedPeer(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		before := p.connect("sensor")
		before.retain("temperature", "19")
		before.leave()
		time.Sleep(10 * time.Second)

		p.pretendPause(5 * time.Second)
		first := p.socket()
		time.Sleep(time.Millisecond)
		connect := connectPacket("sensor", withWill("state/sensor"))
		p.abandon(connect, retainedPacket("temperature", "21"), retainedPacket("state/sensor", "asleep"), &packet.Packet{Type: packet.Disconnect})
		time.Sleep(time.Millisecond)
		// The server handles the earlier connection last.
		sendAll(l.t, first, connect, retainedPacket("temperature", "20"), retainedPacket("state/sensor", "online"))
		must(l.t, first.Close())
		time.Sleep(time.Second)
		if temperature, state := p.value("temperature"), p.value("state/sensor"); temperature != "21" || state != "asleep" {
			l.t.Errorf("the values are %q and %q", temperature, state)
		}

		p.pretendPause(5 * time.Second)
		p.abandon(connectPacket("dead", withWill("state/dead")), retainedPacket("state/dead", "online"))
		time.Sleep(time.Second)
		if state := p.value("state/dead"); state != "" {
			l.t.Errorf("a device without a connection or a will is %q", state)
		}
	})
}

func TestAConnectWhoseTimeEndsDuringAPauseIsStillRead(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		watcher := p.connect("watcher")
		watcher.subscribe(1, "events")
		conn := p.socket()
		time.Sleep(transport.ConnectWithin - time.Millisecond)
		p.pretendPause(time.Minute)
		time.Sleep(2 * time.Millisecond)
		sendAll(l.t, conn, connectPacket("plug"), eventPacket("events", "sent"))
		must(l.t, conn.Close())
		watcher.want("sent")
	})
}

func TestAClientThatGivesUpDuringAHandOverFiresNoWill(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		l.peers[1].connect("plug", persistent).retain("state/plug", "online")
		time.Sleep(time.Second)
		l.cut(l.peers[1]) // CONNECT now waits for that peer to hand the session over.
		l.peers[0].abandon(connectPacket("plug", persistent, withWill("state/plug")))
		time.Sleep(3 * time.Second)
		if state := l.peers[0].value("state/plug"); state != "online" {
			l.t.Errorf("the device is %q", state)
		}
		l.peers[0].resume("plug")
	})
}

func TestConnectionsShareTheLimitForReadingAhead(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		p.server.aheadBytes.Store(maxAheadBytes) // Other connections have used it up.
		ours, theirs := net.Pipe()
		ahead := lookahead{socket: theirs, total: &p.server.aheadBytes}
		go func() { _, _ = ours.Write(make([]byte, 10*aheadChunk)) }() // Close ends it.
		if ahead.endsWithin(time.Second) || ahead.size != aheadChunk {
			l.t.Errorf("it has read %d bytes ahead", ahead.size)
		}
		must(l.t, errors.Join(ours.Close(), theirs.Close()))
	})
}

// dialAny opens a connection to a listener of any transport. raw is the socket beneath it.
func dialAny(t *testing.T, url string, config *tls.Config) (conn, raw net.Conn) {
	over, addr, _ := strings.Cut(url, "://")
	raw, err := net.Dial("tcp", addr)
	must(t, err)
	t.Cleanup(func() { _ = raw.Close() })
	conn = raw
	if over == transport.OverTLS || over == transport.OverWSS {
		conn = tls.Client(raw, config)
	}
	if over == transport.OverWS || over == transport.OverWSS {
		stream := conn
		client := &http.Client{Transport: &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return stream, nil }}}
		ws, _, err := websocket.Dial(t.Context(), "ws://"+addr, &websocket.DialOptions{HTTPClient: client, Subprotocols: []string{"mqtt"}})
		must(t, err)
		conn = websocket.NetConn(t.Context(), ws, websocket.MessageBinary)
	}
	return conn, raw
}

func TestAPeerThatHangsTellsAbandonedConnectionsFromPatientOnesOnEveryTransport(t *testing.T) {
	testkit.Slow(t)
	for name, hang := range map[string]time.Duration{"for long": lateAfter, "briefly": 0} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if hang == 0 && runtime.GOOS != "linux" {
				t.Skip("only Linux shows the end of a connection behind unread bytes")
			}
			n := mqtttest.LoneNode(t)
			cfg := Config{Listen: []string{"127.0.0.1:0", "tls://127.0.0.1:0", "ws://127.0.0.1:0", "wss://127.0.0.1:0"}}
			cfg.Cert, cfg.Key = mqtttest.SelfSigned(t, "peer")
			server, err := Start(n, cfg)
			must(t, err)
			t.Cleanup(server.Close)
			certificate, err := os.ReadFile(cfg.Cert)
			must(t, err)
			config := &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "127.0.0.1"}
			config.RootCAs.AppendCertsFromPEM(certificate)
			urls := server.Addrs()
			plain := func() net.Conn {
				conn, _ := dialAny(t, urls[0], config)
				return conn
			}
			watcher := try(t, plain(), "watcher")
			watcher.subscribe(1, "events", "state/#")
			var living []*device
			for _, url := range urls {
				living = append(living, try(t, plain(), url))
			}

			hung, woken := make(chan struct{}), make(chan struct{})
			wake := sync.OnceFunc(func() { close(woken) })
			defer wake()
			go server.gate.OnLoop(func(time.Time) {
				close(hung)
				<-woken
			})
			<-hung
			var patient []net.Conn
			for _, url := range urls {
				conn, raw := dialAny(t, url, config)
				sendAll(t, conn, connectPacket(url, withWill("state/plug")), eventPacket("events", "abandoned "+url))
				must(t, raw.Close())
				conn, _ = dialAny(t, url, config)
				sendAll(t, conn, connectPacket("patient "+url, withWill("state/plug")))
				patient = append(patient, conn)
			}
			time.Sleep(hang)
			wake()

			for i, conn := range patient {
				var connack packet.Packet
				must(t, (&packet.Reader{From: conn, Version: packet.V5, Limit: 1 << 10}).Read(&connack))
				sendAll(t, conn, eventPacket("events", "patient "+urls[i]))
			}
			testkit.Succeeds(t, time.Minute, "the abandoned connections are counted", func() error {
				status, err := n.Status(t.Context())
				if err != nil || status.MQTT.Refused["abandoned"] != uint64(len(urls)) {
					return fmt.Errorf("the status is %+v (%v)", status.MQTT, err)
				}
				return nil
			})
			var got, want []string
			for i, url := range urls {
				living[i].say("events", "living "+url)
				want = append(want, "abandoned "+url, "patient "+url, "living "+url)
			}
			for range want {
				select {
				case p := <-watcher.messages:
					got = append(got, string(p.Payload))
				case <-time.After(time.Minute):
					t.Fatalf("got only %q", got)
				}
			}
			slices.Sort(got)
			slices.Sort(want)
			if !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

func salePacket(id uint16, text string, dup bool) *packet.Packet {
	return &packet.Packet{Type: packet.Publish, Topic: "sales", Payload: []byte(text), QoS: 2, ID: id, Dup: dup}
}

// sell sends a message at QoS 2, and completes its exchange.
func (d *device) sell(p *packet.Packet) {
	d.t.Helper()
	d.write(p)
	d.answer(packet.Pubrec)
	d.write(&packet.Packet{Type: packet.Pubrel, ID: p.ID})
	d.answer(packet.Pubcomp)
}

func TestAQoS2MessageOfAnAbandonedConnectionArrivesOnce(t *testing.T) {
	connect := connectPacket("till", persistent)
	original, repeated := salePacket(7, "paid", false), salePacket(7, "paid", true)
	hang := func(p *peer, sales ...*packet.Packet) {
		p.pretendPause(5 * time.Second)
		for _, sale := range sales {
			p.abandon(connect, sale)
			time.Sleep(time.Microsecond)
		}
	}
	// Each case returns the peer to which the till then connects.
	for name, before := range map[string]func(paused, other *peer) *peer{
		"the till returns at once": func(paused, _ *peer) *peer {
			hang(paused, original)
			return paused
		},
		"it returns to another peer": func(paused, other *peer) *peer {
			hang(paused, original)
			time.Sleep(time.Second)
			return other
		},
		"it gives up three times": func(paused, _ *peer) *peer {
			hang(paused, original, repeated, repeated)
			return paused
		},
		"its session has the original": func(paused, other *peer) *peer {
			d := other.resume("till")
			d.write(original)
			d.drop()
			time.Sleep(10 * time.Second)
			hang(paused, repeated)
			return paused
		},
		"its half-open connection has the original": func(paused, _ *peer) *peer {
			paused.resume("till").write(original)
			time.Sleep(10 * time.Second)
			hang(paused, repeated)
			return paused
		},
	} {
		t.Run(name, func(t *testing.T) {
			withLAN(t, 0, func(l *lan) {
				paused := l.add(node.Config{Copies: 2}, Config{})
				other := l.add(node.Config{Copies: 2}, Config{})
				time.Sleep(10 * time.Second)
				books := other.connect("books")
				books.subscribe(1, "sales")
				first := paused.connect("till", persistent)
				first.subscribe(1, "prices")
				first.leave()
				time.Sleep(10 * time.Second)

				next := before(paused, other)
				till := next.resume("till")
				till.sell(repeated)
				books.want("paid")
				books.say("prices", "2")
				till.want("2")

				// The ID is free again, also for an equal message whose original was lost.
				till.leave()
				next.resume("till").sell(repeated)
				books.want("paid")
			})
		})
	}
}

func TestTheFirstConnectionOfAClientRecordsItsPacketIDsWithoutASession(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		books := p.connect("books")
		books.subscribe(1, "sales")
		p.pretendPause(5 * time.Second)
		p.abandon(connectPacket("till", persistent), salePacket(7, "paid", false))
		time.Sleep(time.Second)
		till := p.connect("till", persistent)
		if till.connack.Present {
			l.t.Error("the abandoned connection has created a session")
		}
		till.sell(salePacket(7, "paid", true))
		books.want("paid")
	})
}

func TestPacketIDsThatAppearAfterTheClientHasMovedHideNoLaterMessage(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		paused, other := l.peers[0], l.peers[1]
		till := other.connect("till", persistent)
		time.Sleep(time.Second)
		paused.pretendPause(5 * time.Second)
		paused.abandon(connectPacket("till", persistent), salePacket(7, "paid", false))
		time.Sleep(10 * time.Second)
		till.say("state", "still connected")
		till.leave()
		books := other.connect("books")
		books.subscribe(1, "sales")
		other.resume("till").sell(salePacket(7, "paid", true))
		books.want("paid")
	})
}

func TestAHastySensorLosesNoStatusIfItSaysGoodbye(t *testing.T) {
	large := strings.Repeat("x", 200_000)
	for name, c := range map[string]struct {
		reading string
		last    packet.Packet
		want    []string
	}{
		"DISCONNECT":                     {"21", packet.Packet{Type: packet.Disconnect}, []string{"online", "21", "asleep"}},
		"DISCONNECT after a large event": {large, packet.Packet{Type: packet.Disconnect}, []string{"online", large, "asleep"}},
		"DISCONNECT that keeps the will": {"21", packet.Packet{Type: packet.Disconnect, Reason: packet.Unspecified}, []string{"21"}},
		"no DISCONNECT":                  {"21", packet.Packet{Type: packet.Pingreq}, []string{"21"}},
	} {
		t.Run(name, func(t *testing.T) {
			withLAN(t, 1, func(l *lan) {
				p := l.peers[0]
				hub := p.connect("hub")
				hub.subscribe(1, "#")
				p.pretendPause(5 * time.Second)
				p.abandon(connectPacket("sensor", withWill("state")),
					retainedPacket("state", "online"), eventPacket("reading", c.reading), retainedPacket("state", "asleep"), &c.last)
				hub.want(c.want...)
			})
		})
	}
}
