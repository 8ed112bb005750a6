package mqtt

import (
	"net"
	"slices"
	"strings"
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
			if !slices.Equal(broker.taken, []string{"1", "2"}) || len(broker.connects) != 2 || broker.connects[1].Sub(broker.connects[0]) < connectInterval {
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
	// These are the words of release 0.6.0.
	old := refuse(causeUnsupported, packet.Unacceptable, "the bridge is of this very site: give it another address")
	if (&connectRefusal{old.reason, old.properties()}).mayBlameUserProperties() {
		t.Error("the refusal by a peer of release 0.6.0 is taken for that of a foreign broker")
	}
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

func TestAWebSocketAddressHasDefaultsAndShowsNoQuery(t *testing.T) {
	for text, want := range map[string]string{
		"wss://hq":                      "wss://hq:443 /mqtt",
		" wss://hq:8884/":               "wss://hq:8884 /",
		"wss://[::1]/a%20b?token=a%2Fb": "wss://[::1]:443 /a%20b?token=a%2Fb",
		"wss://hq?token=1":              "wss://hq:443 /mqtt?token=1",
		"wss://hq:70000?token=1":        "",
		"wss:///mqtt?token=1":           "",
		"tls://hq:8883/mqtt?token=1":    "",
	} {
		list, err := (&BridgeConfig{Addrs: []string{text}}).parseAddrs()
		switch {
		case err != nil && (want != "" || strings.Contains(err.Error(), "token")):
			t.Errorf("%s: %v", text, err)
		case err == nil && list[0].String()+" "+list[0].resource != want:
			t.Errorf("%s: got %v %s, want %q", text, list[0], list[0].resource, want)
		}
	}
}

// useProxy replaces the proxy settings of the environment for one test.
func useProxy(t *testing.T, url, exceptions string) {
	t.Setenv("https_proxy", "")
	t.Setenv("no_proxy", "")
	t.Setenv("HTTPS_PROXY", url)
	t.Setenv("NO_PROXY", exceptions)
}

func TestTheEnvironmentChoosesTheProxy(t *testing.T) {
	const bad = "an error"
	for _, c := range []struct{ url, exceptions, addr, want string }{
		{"", "", "tls://hq.test:8883", ""},
		{"http://proxy.test:3128/", "", "tls://hq.test:8883", "proxy.test:3128"},
		{"proxy.test", "other.test", "wss://hq.test:443", "proxy.test:80"},
		{"https://u:hunter2@proxy.test", "", "wss://hq.test:443", "proxy.test:443"},
		{"proxy.test", "", "hq.test:1883", ""},
		{"proxy.test", "", "tls://127.0.0.1:8883", ""},
		{"proxy.test", "other.test,.test", "tls://hq.test:8883", ""},
		{"proxy.test", "192.0.2.0/24", "tls://192.0.2.1:8883", ""},
		{"socks5://proxy.test", "hq.test", "tls://hq.test:8883", ""},
		{"socks5://u:hunter2@proxy.test", "", "tls://hq.test:8883", bad},
		{"http://u:hunter2#@proxy.test", "", "tls://hq.test:8883", bad},
		{"http://u:12/hunter2@proxy.test", "", "tls://hq.test:8883", bad},
	} {
		useProxy(t, c.url, c.exceptions)
		a, err := parseAddress(c.addr)
		must(t, err)
		p, err := proxyFor(a)
		got := p.String()
		if err != nil && !strings.Contains(err.Error(), "hunter2") {
			got = bad
		}
		if got != c.want {
			t.Errorf("%+v: got %q and %v", c, got, err)
		}
	}
}

func TestAProxyIsBypassedLastUnlessTheBridgeReturnsThatWay(t *testing.T) {
	targets := []target{{dialAt: "a"}, {dialAt: "A", fallback: true}, {dialAt: "b"}, {dialAt: "B", fallback: true}}
	for _, c := range []struct {
		last    target
		returns bool
		want    string
	}{{target{}, false, "abAB"}, {targets[0], false, "baAB"}, {targets[2], true, "baBA"}, {targets[1], true, "AbaB"}, {targets[3], false, "abAB"}} {
		got := ""
		for _, next := range (&dialer{last: c.last}).inOrder(targets, c.returns) {
			got += next.dialAt
		}
		if got != c.want {
			t.Errorf("after %q, with a return %v: got %s, want %s", c.last.dialAt, c.returns, got, c.want)
		}
	}
}
