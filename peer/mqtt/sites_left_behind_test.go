package mqtt

import (
	"testing"
	"time"

	"hearsay/peer/node"
)

func TestABridgeWithOtherFiltersSaysThatItsMessagesWillNotCrossAndItsRemedyWorks(t *testing.T) {
	withWAN(t, func(w *wan) {
		shops := w.site(2, node.Config{}, Config{}).peers
		broker := acceptingCloud()
		cfg := salesTo(w.serve(1, broker.open), "")
		first := w.bridge(shops[0], cfg)
		cfg.Out = []string{"alarms/#"}
		second := w.bridge(shops[1], cfg)
		shops[1].sendEach("alarms/x", "fire")
		shops[1].wantWarning("bridge-down", "other topics")
		shops[1].wantRemedy("will not cross")
		shops[1].wantRemedy("a new --bridge-name")
		if shops[1].lan.lines("wait in the log") > 0 {
			w.t.Errorf("the log promises that the messages wait:\n%s", shops[1].lan.log())
		}
		second.Close()
		first.Close()

		cfg.Out = []string{"alarms/#", "sales/#"}
		cfg.Name = "new"
		w.bridge(shops[0], cfg)
		broker.want(w.t, "fire")
	})
}

func TestAStandbyWarnsOfIncomingFiltersThatTheActiveBridgeLacks(t *testing.T) {
	withWAN(t, func(w *wan) {
		shops := w.site(2, node.Config{}, Config{}).peers
		cfg := shopTo(w.at(1, w.site(1, node.Config{}, Config{}).peers[0]))
		first := w.bridge(shops[0], cfg)
		cfg.In = []string{"orders/#", "prices/#"}
		w.bridge(shops[1], cfg)
		shops[1].wantWarning("bridge-settings", `["orders/#"]`, "will not cross")
		first.Close()
		time.Sleep(5 * time.Second)
		w.bridge(shops[0], cfg)
		shops[0].wantWarning("")
		shops[1].wantWarning("")
	})
}

func ordersFrom(addr string) BridgeConfig {
	return BridgeConfig{Addrs: []string{addr}, In: []string{"orders/#"}}
}

func TestAnUnnamedBridgeWarnsOnceOfTheQueueAtItsFormerBroker(t *testing.T) {
	withWAN(t, func(w *wan) {
		newSite := func() *peer { return w.site(1, node.Config{}, Config{}).peers[0] }
		shop := newSite()
		office := newSite()
		former := w.at(1, office)
		next := w.at(2, newSite())
		w.bridge(shop, ordersFrom(former)).Close()
		office.sendEach("orders/x", "queued")

		b := w.bridge(shop, ordersFrom(next))
		shop.wantWarning("bridge-missed")
		shop.wantRemedy("bridge/shop@" + former)
		b.Close()
		b = w.bridge(shop, ordersFrom(next))
		shop.wantWarning("")
		b.Close()

		w.bridge(shop, ordersFrom(former))
		shop.wantLogged("orders/#", "queued")
	})
}

func TestANewAddressOfTheSameBrokerOrASecondBridgeLeavesNoQueueBehind(t *testing.T) {
	withWAN(t, func(w *wan) {
		shops := w.site(2, node.Config{}, Config{}).peers
		office := w.site(1, node.Config{}, Config{}).peers[0]
		first := w.bridge(shops[0], ordersFrom(w.at(1, office)))
		w.bridge(shops[1], ordersFrom(w.at(2, w.site(1, node.Config{}, Config{}).peers[0])))
		shops[1].wantWarning("")
		first.Close()
		w.bridge(shops[0], ordersFrom(w.at(3, office)))
		shops[0].wantWarning("")
	})
}
