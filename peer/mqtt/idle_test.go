package mqtt

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/lineage"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/peer/api"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

// idleFor is how long the traffic of idle connections is measured.
const idleFor = 10 * time.Minute

// idleBudgets has the bytes that each kind of idle connection may carry in an hour, in both
// directions together, without the headers of TCP and IP.
var idleBudgets = map[string]int64{
	"the links of three peers":   2_600_000,
	"a bridge":                   2300,
	"a bridge that wants $SYS/#": 2300,
	"a persistent MQTT client":   0,
	"a shared subscription":      0,
	"an MQTT client of $SYS/#":   90_000,
	"an event stream":            2000,
	"a named reader":             1500,
	"a member of a group":        1500,
}

// stored is the amount of data that a site holds.
type stored struct{ values, publishers int }

// fill publishes the values at the first peer, and one event at each of many short-lived peers.
func (l *lan) fill(prefix string, s stored) {
	for i := range s.values {
		l.peers[0].keep(fmt.Sprint(prefix, i), "4.50")
	}
	for i := range s.publishers {
		visitor := l.add(node.Config{}, Config{})
		time.Sleep(3 * time.Second)
		visitor.sendEach(prefix+"news", fmt.Sprint(i))
		time.Sleep(time.Second)
		visitor.stop()
	}
	l.peers[0].wantLogged(prefix+"news", numbered(0, s.publishers-1)...)
}

// idleClient subscribes, and acknowledges all that arrives. It returns the bytes of its connection.
func (p *peer) idleClient(id, filter string) func() int64 {
	counts := new(transport.ByteCounts)
	d := try(p.lan.t, counts.Watch(p.socket()), id, persistent)
	go func() {
		for {
			select {
			case m := <-d.messages:
				if m.QoS > 0 {
					d.write(&packet.Packet{Type: packet.Puback, ID: m.ID})
				}
			case <-d.t.Context().Done():
				return
			}
		}
	}()
	d.subscribe(1, filter)
	return totalOf(counts)
}

func totalOf(c *transport.ByteCounts) func() int64 {
	return func() int64 { return int64(c.Sent.Load() + c.Received.Load()) }
}

// idleStream reads a stream of the peer's HTTP API. It returns the bytes of its connection.
func (p *peer) idleStream(target, accept string) func() int64 {
	t := p.lan.t
	port := &peer{lan: p.lan, addr: p.addr, calls: make(chan net.Conn, 1), closed: make(chan struct{})}
	server := api.Serve(p.Node, listener{port}, slog.New(slog.DiscardHandler))
	t.Cleanup(server.Close)
	counts := new(transport.ByteCounts)
	client := http.Client{Transport: &http.Transport{DialContext: transport.CountBytes(func(context.Context, string, string) (net.Conn, error) {
		ours, theirs := net.Pipe()
		port.calls <- theirs
		return ours, nil
	}, counts)}}
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+p.addr.String()+target, nil)
	must(t, err)
	request.Header.Set("Accept", accept)
	answer, err := client.Do(request)
	must(t, err)
	if answer.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s", target, answer.Status)
	}
	go func() {
		_, _ = io.Copy(io.Discard, answer.Body)
		_ = answer.Body.Close()
		if t.Context().Err() == nil {
			t.Errorf("the stream %s has ended", target)
		}
	}()
	return totalOf(counts)
}

// idleShop starts a site with a bridge to the office. It returns the bytes of that bridge.
func (w *wan) idleShop(office *peer, id string, s stored, in ...string) func() int64 {
	shop := w.site(1, node.Config{}, Config{}).peers[0]
	shop.lan.fill("sales/", stored{values: s.values})
	w.bridge(shop, BridgeConfig{Addrs: []string{w.at(1, office)}, ID: id, Out: []string{"sales/#=" + id + "/"}, In: in})
	return func() int64 {
		b := shop.status().Bridge
		if b.State != bridgeConnected || b.Received < uint64(s.values) {
			w.t.Errorf("the bridge of %s says %+v", id, b)
		}
		return int64(b.SentBytes + b.ReceivedBytes)
	}
}

// idleTraffic returns the bytes an hour of each kind of connection, at a site where nothing changes.
func idleTraffic(t *testing.T, s stored) map[string]int64 {
	rates := map[string]int64{}
	withWAN(t, func(w *wan) {
		site := w.site(3, node.Config{}, Config{})
		site.fill("prices/", s)
		office := site.peers[0]
		meters := map[string]func() int64{
			"the links of three peers":   site.carried.Load,
			"a bridge":                   w.idleShop(office, "shop1", s, "prices/#"),
			"a bridge that wants $SYS/#": w.idleShop(office, "shop2", s, "prices/#", "$SYS/#=office/"),
			"a persistent MQTT client":   office.idleClient("display", "prices/#"),
			"a shared subscription":      office.idleClient("worker", "$share/workers/prices/#"),
			"an MQTT client of $SYS/#":   office.idleClient("monitor", "$SYS/#"),
			"an event stream":            office.idleStream("/subscribe?topic=prices/%23&current=true&history=true", "text/event-stream"),
			"a named reader":             office.idleStream("/subscribe?topic=prices/%23&name=till&keepalive=true&notices=true", ""),
			"a member of a group":        office.idleStream("/subscribe?topic=prices/%23&consumer_group=tills&keepalive=true&notices=true", ""),
		}
		time.Sleep(2 * time.Minute)
		for kind, read := range meters {
			rates[kind] = read()
		}
		time.Sleep(idleFor)
		for kind, read := range meters {
			rates[kind] = (read() - rates[kind]) * int64(time.Hour/idleFor)
		}
	})
	return rates
}

func TestAnIdleConnectionKeepsItsBudgetHoweverMuchIsStored(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	little := idleTraffic(t, stored{values: 1})
	much := idleTraffic(t, stored{values: 1000, publishers: 40})
	for kind, budget := range idleBudgets {
		t.Logf("%s: %d bytes an hour with little data, and %d with much", kind, little[kind], much[kind])
		// The tenth is for numbers that take more digits, and for timers with jitter.
		if max(little[kind], much[kind]) > budget || much[kind] > little[kind]*11/10 {
			t.Errorf("%s: the budget is %d bytes an hour, and the two figures must be alike", kind, budget)
		}
	}
}

func TestABridgeGetsAnUnchangedValueOnce(t *testing.T) {
	testkit.Slow(t)
	withLAN(t, 1, func(l *lan) {
		office := l.peers[0]
		office.keep("prices/tea", "3")
		bridge := office.connect("shop", func(p *packet.Packet) { p.Properties = gate.Introduction("AAAAAAAA", nil, lineage.Lineage{}) })
		bridge.subscribe(1, "prices/#")
		count := 0
		for range 12 {
			time.Sleep(30 * time.Second)
			for range len(bridge.messages) {
				bridge.write(&packet.Packet{Type: packet.Puback, ID: (<-bridge.messages).ID})
				count++
			}
		}
		if count != 1 {
			l.t.Errorf("the bridge gets the value %d times", count)
		}
	})
}

func TestABridgeCountsTheBytesOfEachDirection(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop, office := w.shopAndOffice(node.Config{})
		shop.sendEach("sales/x", string(make([]byte, 10_000)))
		office.sendEach("prices/x", string(make([]byte, 30_000)))
		time.Sleep(time.Second)
		b := shop.status().Bridge
		w.mu.Lock()
		defer w.mu.Unlock()
		if b.SentBytes/1000 != 10 || b.ReceivedBytes/1000 != 30 || int(b.SentBytes+b.ReceivedBytes) != w.carried {
			w.t.Errorf("the line has carried %d bytes, and the bridge says %+v", w.carried, b)
		}
	})
}
