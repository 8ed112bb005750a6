package mqtt

import (
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/node"
)

// doorman is a foreign broker that decides on each CONNECT, and acknowledges all messages.
type doorman struct {
	decide func(connect *packet.Packet) []packet.Packet // It returns CONNACK, and any packets that follow.

	mu       sync.Mutex
	connects []time.Time
	taken    []string
}

func (b *doorman) open() net.Conn {
	ours, theirs := net.Pipe()
	go b.serve(theirs)
	return ours
}

func (b *doorman) serve(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	r := packet.Reader{From: conn, Version: packet.V5, Limit: 1 << 20}
	for p := (packet.Packet{}); r.Read(&p) == nil; {
		for _, reply := range b.answer(&p) {
			_, _ = conn.Write(packet.Append(nil, &reply, packet.V5))
			if reply.Reason.Failed() {
				return
			}
		}
	}
}

func (b *doorman) answer(p *packet.Packet) []packet.Packet {
	b.mu.Lock()
	defer b.mu.Unlock()
	switch p.Type {
	case packet.Connect:
		b.connects = append(b.connects, time.Now())
		return b.decide(p)
	case packet.Publish:
		b.taken = append(b.taken, string(p.Payload))
		return []packet.Packet{{Type: packet.Puback, ID: p.ID}}
	case packet.Pingreq:
		return []packet.Packet{{Type: packet.Pingresp}}
	}
	return nil
}

func TestABrokerThatRefusesUserPropertiesInConnectGetsAConnectWithoutThem(t *testing.T) {
	for _, reason := range []packet.Reason{packet.Unspecified, packet.Malformed, packet.ProtocolError, packet.Unacceptable} {
		withWAN(t, func(w *wan) {
			shop := w.site(1, node.Config{}, Config{}).peers[0]
			broker := &doorman{decide: func(connect *packet.Packet) []packet.Packet {
				if _, found := connect.Properties.Find(packet.UserProperty); found {
					return []packet.Packet{{Type: packet.Connack, Reason: reason}}
				}
				return []packet.Packet{{Type: packet.Connack}}
			}}
			shop.sendEach("sales/x", "1", "2")
			w.bridge(shop, BridgeConfig{Addrs: []string{w.serve(1, broker.open)}, Out: []string{"sales/#"}})
			time.Sleep(time.Minute)
			shop.wantWarning("")
			broker.mu.Lock()
			defer broker.mu.Unlock()
			if !slices.Equal(broker.taken, []string{"1", "2"}) || len(broker.connects) != 2 || broker.connects[1].Sub(broker.connects[0]) < time.Second {
				w.t.Errorf("reason %#x: the broker has %q, after a CONNECT at each of %v", reason, broker.taken, broker.connects)
			}
		})
	}
}

func TestAPeerThatRefusesABridgeNeverGetsItAsAnOrdinaryClient(t *testing.T) {
	withWAN(t, func(w *wan) {
		peers := w.site(2, node.Config{}, Config{}).peers
		w.bridge(peers[0], shopTo(w.at(1, peers[1])))
		time.Sleep(time.Minute)
		if accepted := peers[1].status().MQTT.Accepted; accepted != 0 {
			w.t.Errorf("the site has accepted its own bridge %d times", accepted)
		}
	})
}

func TestTheWarningNamesTheServerToWhichABrokerRedirects(t *testing.T) {
	elsewhere := packet.Properties{{ID: packet.ServerReference, Text: "eu2.broker.test:8883"}}
	for _, answers := range [][]packet.Packet{
		{{Type: packet.Connack, Reason: 0x9C, Properties: elsewhere}},
		{{Type: packet.Connack}, {Type: packet.Disconnect, Reason: 0x9D, Properties: elsewhere}},
	} {
		withWAN(t, func(w *wan) {
			shop := w.site(1, node.Config{}, Config{}).peers[0]
			broker := &doorman{decide: func(*packet.Packet) []packet.Packet { return answers }}
			w.bridge(shop, BridgeConfig{Addrs: []string{w.serve(1, broker.open)}, Out: []string{"sales/#"}})
			shop.wantWarning("bridge-down", `redirects to "eu2.broker.test:8883"`, "--bridge")
		})
	}
}
