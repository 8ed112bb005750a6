package mqtt

import (
	"context"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/node"
)

func (p *peer) wantRemedy(words string) {
	p.lan.t.Helper()
	warnings := p.status().Warnings
	if !slices.ContainsFunc(warnings, func(w node.Warning) bool { return strings.Contains(w.Remedy, words) }) {
		p.lan.t.Errorf("want a remedy with %q, got %+v", words, warnings)
	}
}

func TestWhatTheACLWithholdsFromABridgeIsToldAtBothSitesUntilItIsMended(t *testing.T) {
	const good = "topic write shops/#\ntopic read prices/#\n"
	for _, bad := range []string{"topic write shops/#\ntopic read price/#\n", good + "topic deny prices/tea/#\n"} {
		withWAN(t, func(w *wan) {
			acl := writeFile(w.t, filepath.Join(w.t.TempDir(), "acl"), good)
			shop := w.site(1, node.Config{}, Config{}).peers[0]
			office := w.site(1, node.Config{}, Config{ACL: acl}).peers[0]
			reload := func(text string) {
				writeFile(w.t, acl, text)
				time.Sleep(5 * time.Second)
			}
			w.bridge(shop, shopTo(w.at(1, office)))
			reload(good + "user other\ntopic #\n")
			shop.wantWarning("")
			if accepted := office.status().MQTT.Accepted; accepted != 1 {
				w.t.Errorf("the rules of another user have made it %d connections", accepted)
			}

			reload(bad)
			shop.wantWarning("bridge-refused", "ACL", "prices/#")
			// They go together, so that the far end reports them as one loss.
			_, err := office.SendAll(w.t.Context(), []node.Post{{Topic: "prices/tea/news", Text: []byte("1")}, {Topic: "prices/tea/news", Text: []byte("2")}})
			must(w.t, err)
			office.keep("prices/tea", "3")
			time.Sleep(5 * time.Second)
			office.wantWarning("bridge-refused", `"shop"`, "prices/tea/news")
			shop.wantWarning("bridge-missed", "(2,")
			shop.wantLogged("prices/#")

			reload(good)
			shop.wantLogged("prices/#", "3")
			if status := shop.status(); status.Bridge.Missed != 2 || strings.Contains(fmt.Sprint(status.Warnings), "bridge-refused") {
				w.t.Errorf("got %+v and %+v", status.Bridge, status.Warnings)
			}
		})
	}
}

func TestASecondSiteWithOneIDIsRefusedAtEachPeer(t *testing.T) {
	for i := range 2 {
		withWAN(t, func(w *wan) {
			shop := w.site(1, node.Config{}, Config{}).peers[0]
			clone := w.site(1, node.Config{}, Config{}).peers[0]
			offices := w.site(2, node.Config{}, Config{}).peers
			w.bridge(shop, shopTo(w.at(1, offices[0])))
			w.bridge(clone, shopTo(w.at(2, offices[i])))
			offices[0].sendEach("prices/x", "1")
			clone.wantWarning("bridge-down", "same client ID", "within a minute")
			offices[i].wantWarning("bridge-refused", "two sites", `"shop"`)
			shop.wantLogged("prices/x", "1")
			shop.wantWarning("")
		})
	}
}

// The far end cannot tell a second site from the first without its disks.
func TestASiteWithANewNameInheritsTheSessionAndTheFirstIsToldOnItsReturn(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		other := w.site(1, node.Config{}, Config{}).peers[0]
		office := w.site(1, node.Config{}, Config{}).peers[0]
		cfg := shopTo(w.at(1, office))
		w.bridge(shop, cfg).Close()
		office.sendEach("prices/x", "1")
		b := w.bridge(other, cfg)
		other.wantLogged("prices/x", "1")
		other.wantWarning("")
		b.Close()
		b = w.bridge(shop, cfg)
		shop.wantWarning("bridge-missed", "unknown")
		b.Close()
		w.bridge(shop, cfg)
		shop.wantWarning("")
		if told := strings.Count(shop.lan.log(), "another site or client has had"); told != 1 {
			w.t.Errorf("the shop is told %d times: %s", told, shop.lan.log())
		}
	})
}

func TestASiteThatGainsANameKeepsItsSession(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop, _ := w.shopAndOffice(node.Config{})
		s := shop.server
		_, err := s.gate.Post(w.t.Context(), s.gate.RecordOf(gate.SiteTopics+"00000000", []byte("1"))) // as after a merge
		must(w.t, err)
		w.setDown(true)
		w.setDown(false)
		time.Sleep(time.Minute)
		shop.wantWarning("")
		if log := shop.lan.log(); strings.Contains(log, "another site") {
			w.t.Error(log)
		}
	})
}

func TestTheOrderOfAddressesMakesNoSecondBridge(t *testing.T) {
	withWAN(t, func(w *wan) {
		shops := w.site(2, node.Config{}, Config{}).peers
		office := w.site(1, node.Config{}, Config{}).peers[0]
		w.bridge(shops[0], shopTo(w.at(1, office), w.at(2, office)))
		w.bridge(shops[1], shopTo(w.at(2, office), " "+w.at(1, office)))
		if first, second := shops[0].status().Bridge, shops[1].status().Bridge; first.State != bridgeConnected || second.State != bridgeStandby {
			w.t.Errorf("the bridges are %+v and %+v", first, second)
		}
	})
}

func TestTheLogNamesEachRefusalOfABurstWithinItsBound(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		c := &cloud{answer: func(*packet.Packet) (packet.Type, packet.Reason) { return packet.Puback, packet.NotAuthorized }}
		w.bridge(shop, BridgeConfig{Addrs: []string{w.serve(1, c.open)}, Out: []string{"sales/#"}})
		for round := 1; round <= 2; round++ {
			const maxNamed = 50 // A bridge logs this many refusals in one period.
			for i := range 2 * maxNamed {
				shop.sendEach(fmt.Sprint("sales/", i), "x")
			}
			time.Sleep(2 * refusal.LogEvery)
			log := shop.lan.log()
			if refused := int(shop.status().Bridge.Refused); refused != round*2*maxNamed || strings.Count(log, "has refused") != round*maxNamed || !strings.Contains(log, `sales/2\"`) {
				w.t.Fatalf("%d are counted: %s", refused, log)
			}
		}
	})
}

func TestABridgeThatRefusesAnIncomingMessageIsNotFailing(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		office := w.site(1, node.Config{}, Config{}).peers[0]
		w.bridge(shop, BridgeConfig{Addrs: []string{w.at(1, office)}, In: []string{"#=far/"}})
		office.sendEach(strings.Repeat("x", 254), "too long with its prefix")
		time.Sleep(5 * time.Second)
		shop.wantWarning("bridge-refused", "this site")
		list, err := shop.Readers(w.t.Context())
		must(w.t, err)
		if i := slices.IndexFunc(list, func(r node.Reader) bool { return r.Bridge }); i < 0 || list[i].Failing {
			w.t.Errorf("got %+v", list)
		}
	})
}

func TestASessionThatAForeignBrokerHasLostGetsItsOwnAdvice(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		w.bridge(shop, shopTo(w.serve(1, func() net.Conn {
			conn := new(cloud).open()
			context.AfterFunc(w.t.Context(), func() { _ = conn.Close() }) // the broker notices no cut
			return conn
		})))
		w.setDown(true)
		w.setDown(false)
		time.Sleep(time.Minute)
		shop.wantRemedy("persistence true")
	})
}

// timedOut is a socket that gives its timeout to the writer of a large message. Its reader then sees an end.
type timedOut struct {
	net.Conn
	once sync.Once
	dead chan struct{}
}

func (c *timedOut) Write(b []byte) (int, error) {
	if len(b) < 500 {
		return c.Conn.Write(b)
	}
	c.once.Do(func() { close(c.dead) })
	_ = c.Close()
	return 0, &net.OpError{Op: "write", Err: syscall.ETIMEDOUT}
}

func (c *timedOut) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	select {
	case <-c.dead:
		return 0, io.EOF
	default:
		return n, err
	}
}

func TestALineThatDiesUnderAMessageDoesNotBlameIt(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		dial := func(context.Context, string, string) (net.Conn, error) {
			return &timedOut{Conn: new(cloud).open(), dead: make(chan struct{})}, nil
		}
		b, err := startBridge(shop.Node, BridgeConfig{Addrs: []string{"192.0.2.1:1883"}, ID: "shop", Out: []string{"#"}}, dial)
		must(w.t, err)
		defer b.Close()
		shop.sendEach("t", strings.Repeat("x", 600))
		time.Sleep(2 * time.Minute)
		if status := shop.status().Bridge; status.Refused != 0 || !strings.Contains(status.LastError, "check the network") {
			w.t.Errorf("got %+v", status)
		}
	})
}
