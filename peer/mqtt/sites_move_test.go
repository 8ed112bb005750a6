package mqtt

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/node"
)

func acceptingCloud() *cloud {
	return &cloud{answer: func(*packet.Packet) (packet.Type, packet.Reason) { return packet.Puback, packet.Success }}
}

func (c *cloud) want(t *testing.T, want ...string) {
	t.Helper()
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Equal(c.taken, want) {
		t.Fatalf("the broker has got %q, want %q", c.taken, want)
	}
}

func salesTo(addr, name string) BridgeConfig {
	return BridgeConfig{Addrs: []string{addr}, Name: name, Out: []string{"sales/#"}}
}

func TestABridgeMovesToANewAddressOfItsSiteWithoutRepeatingAnything(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		offices := w.site(2, node.Config{}, Config{}).peers
		exchange := func(text string) {
			shop.sendEach("sales/x", text)
			offices[0].sendEach("prices/x", text)
			time.Sleep(time.Second)
		}
		b := w.bridge(shop, shopTo(w.at(2, offices[0])))
		exchange("1")
		name := shop.status().Bridge.Name
		b.Close()
		exchange("2")
		moved := shopTo(w.at(1, offices[1]))
		moved.Name = name
		w.bridge(shop, moved)
		exchange("3")
		offices[0].wantLogged("shops/#", "1", "2", "3")
		shop.wantLogged("prices/#", "1", "2", "3")
		shop.wantWarning("")
		readers, err := shop.Readers(w.t.Context())
		must(w.t, err)
		if s := shop.status().Bridge; s.Sent != 2 || s.Name != name || len(readers) != 1 {
			w.t.Errorf("the bridge says %+v, and the readers are %+v", s, readers)
		}
	})
}

// The bridge cannot tell a broker at a new address from another broker.
func TestABridgeThatKeepsItsNameAtAnotherBrokerWarnsAndANewNameSendsEverything(t *testing.T) {
	for name, recorded := range map[string]bool{"this release": true, "a release that records no far end": false} {
		t.Run(name, func(t *testing.T) {
			withWAN(t, func(w *wan) {
				shop := w.site(1, node.Config{}, Config{}).peers[0]
				first, second := acceptingCloud(), acceptingCloud()
				old, next := w.serve(1, first.open), w.serve(2, second.open)
				shop.sendEach("sales/x", "1")
				b := w.bridge(shop, salesTo(old, ""))
				farTopic := gate.BridgeTopics + sessions.Hash(shop.status().Bridge.Name) + "/far"
				b.Close()
				if !recorded {
					shop.send(node.Post{Topic: farTopic, Keep: true, Hidden: true})
				}
				shop.sendEach("sales/x", "2")

				b = w.bridge(shop, salesTo(next, old))
				first.want(w.t, "1")
				second.want(w.t, "2")
				shop.wantWarning("bridge-moved", "from "+old+" to "+next)
				shop.wantRemedy("a new --bridge-name")
				b.Close()
				b = w.bridge(shop, salesTo(next, old))
				shop.wantWarning("")
				b.Close()

				w.bridge(shop, salesTo(next, "second"))
				second.want(w.t, "2", "1", "2")
				shop.wantWarning("")
			})
		})
	}
}

func TestABridgeThatKeepsItsNameAtAnotherSiteWarnsAlsoAtTheSameAddress(t *testing.T) {
	for second, words := range map[int]string{1: "another broker than before", 2: "has moved"} {
		withWAN(t, func(w *wan) {
			shop := w.site(1, node.Config{}, Config{}).peers[0]
			newOffice := func() *peer { return w.site(1, node.Config{}, Config{}).peers[0] }
			b := w.bridge(shop, salesTo(w.at(1, newOffice()), "hq"))
			shop.wantWarning("")
			b.Close()
			w.bridge(shop, salesTo(w.at(second, newOffice()), "hq"))
			shop.wantWarning("bridge-moved", words)
		})
	}
}

func TestABridgeWithoutANameSendsANewAddressEverythingAndSaysHowToAvoidThat(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		first, second := acceptingCloud(), acceptingCloud()
		shop.sendEach("sales/x", "1")
		w.bridge(shop, salesTo(w.serve(1, first.open), "")).Close()
		shop.sendEach("sales/x", "2")
		w.bridge(shop, salesTo(w.serve(2, second.open), ""))
		second.want(w.t, "1", "2")
		if shop.lan.lines("cause=bridge-moved") != 1 || !strings.Contains(shop.lan.log(), "bridge/shop@192.0.2.1:1883`") {
			w.t.Error(shop.lan.log())
		}
		// The old name would send "2" again.
		if !strings.Contains(shop.lan.log(), "--bridge-name "+shop.status().Bridge.Name) {
			w.t.Errorf("the remedy should keep the new name:\n%s", shop.lan.log())
		}
	})
}

func TestANameThatWasNeverUsedOrWasRemovedCausesNoWarning(t *testing.T) {
	withWAN(t, func(w *wan) {
		shop := w.site(1, node.Config{}, Config{}).peers[0]
		shop.sendEach("sales/x", "1")
		w.bridge(shop, salesTo("192.0.2.9:1883", "hq")).Close() // Nothing listens there.
		for i := range 2 {
			broker := acceptingCloud()
			b := w.bridge(shop, salesTo(w.serve(i, broker.open), "hq"))
			broker.want(w.t, "1")
			shop.wantWarning("")
			b.Close()
			time.Sleep(time.Second)
			must(w.t, shop.RemoveReader(w.t.Context(), "bridge/shop@hq"))
		}
	})
}

func TestTwoBrokersGetAllEventsOrTheStandbyWarns(t *testing.T) {
	withWAN(t, func(w *wan) {
		shops := w.site(2, node.Config{}, Config{}).peers
		first, second := acceptingCloud(), acceptingCloud()
		shops[0].sendEach("sales/x", "1")
		w.bridge(shops[0], salesTo(w.serve(1, first.open), "hq"))
		b := w.bridge(shops[1], salesTo(w.serve(2, second.open), "hq"))
		second.want(w.t)
		shops[1].wantWarning("bridge-moved", "stands by", "192.0.2.1:1883")
		b.Close()
		w.bridge(shops[1], salesTo(w.serve(2, second.open), ""))
		shops[0].sendEach("sales/x", "2")
		time.Sleep(time.Second)
		first.want(w.t, "1", "2")
		second.want(w.t, "1", "2")
		shops[1].wantWarning("")
	})
}
