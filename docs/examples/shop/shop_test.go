// Package shop_test shows how to test a service that embeds a peer. See docs/your-service.md.
package shop_test

import (
	"os"
	"testing"
	"time"

	"hearsay/lab/labtest"
	"hearsay/peer/node"
)

func TestMain(m *testing.M) {
	labtest.Main() // the peers are this test binary in another role
	os.Exit(m.Run())
}

func TestTheShopGetsAPriceAfterAPartition(t *testing.T) {
	m := labtest.Start(t, 3)
	shop, cfg := m.Member("shop")
	if _, err := node.Start(cfg); err != nil { // or your service does
		t.Fatal(err)
	}
	m.WaitMeshed(time.Minute)

	m.Partition([]int{1, 2}, []int{3, shop})
	m.Set(1, "prices/milk", "1.19")
	m.WaitValue("prices/milk", "1.19", time.Minute, 2)
	if m.Values(shop)["prices/milk"] != "" {
		t.Fatal("the price has crossed the cut")
	}
	m.Heal()
	m.WaitValue("prices/milk", "1.19", time.Minute, shop)
}
