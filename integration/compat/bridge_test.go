//go:build unix

package compat_test

import (
	"fmt"
	"slices"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// bridgeRecordsOpen replaces the peers at both ends of a bridge while both are stopped.
func bridgeRecordsOpen(t *testing.T, writer, reader build) { upgradeBridge(t, writer, reader, reader) }

// bridgeEndsUpgradeInTurn replaces the peer that runs a bridge, which then works with the old far end until that is replaced too.
func bridgeEndsUpgradeInTurn(t *testing.T, old, current build) { upgradeBridge(t, old, old, current) }

// upgradeBridge replaces the writer by the reader at both ends of a bridge. The far end runs the build between when the bridge
// returns. Each end publishes while the other one is off. Every event must cross once, and both sites must keep their names.
func upgradeBridge(t *testing.T, writer, between, reader build) {
	addr := nodetest.Addr(t)
	office := newSaver(t, "office")
	office.flags = append(office.flags, "--mqtt", addr)
	shop := newSaver(t, "shop")
	shop.flags = append(shop.flags, "--bridge", addr, "--bridge-id", "shop7", "--bridge-out", "sales/#", "--bridge-in", "orders/#")
	var want []string
	publish := func(at *machine, topic string) {
		at.post(t, node.Post{Topic: topic, Text: []byte("text")})
		want = append(want, topic)
	}
	wantAtBoth := func() {
		t.Helper()
		for _, m := range []*machine{office, shop} {
			m.wantTopics(t, want)
		}
	}

	office.start(t, writer.peer)
	values{}.await(t, office) // until its peer answers
	shop.start(t, writer.peer)
	publish(shop, "sales/1")
	wantAtBoth()
	shop.awaitValueOnDisk(t, "$hearsay/bridge/") // the bridge has subscribed
	publish(office, "orders/1")
	wantAtBoth()
	names := shop.siteNames(t)

	shop.stop(t)
	publish(office, "orders/2")
	if between != writer {
		office.restartAs(t, between)
	}
	shop.start(t, reader.peer)
	publish(shop, "sales/2")
	wantAtBoth()

	office.stop(t)
	publish(shop, "sales/3")
	office.start(t, reader.peer)
	publish(office, "orders/3")
	wantAtBoth()

	// A duplicate of an earlier event would arrive before these.
	publish(shop, "sales/4")
	publish(office, "orders/4")
	wantAtBoth()
	if got := shop.siteNames(t); len(names) == 0 || !slices.Equal(got, names) {
		t.Errorf("the shop has the names %q, and had %q", got, names)
	}
}

// aBridgeMovesWithItsPosition has an old release write a bridge's position. This release continues from it at a new address, and
// then at the first. Each run must send only its own sale: the office would hide duplicates.
func aBridgeMovesWithItsPosition(t *testing.T, old, current build) {
	first, second := nodetest.Addr(t), nodetest.Addr(t)
	office := newSaver(t, "office")
	office.flags = append(office.flags, "--mqtt", first, "--mqtt", second)
	office.start(t, old.peer)
	values{}.await(t, office) // until its peer answers
	shop := newSaver(t, "shop")
	common := append(shop.flags, "--bridge-id", "shop7", "--bridge-out", "sales/#")
	name := "bridge/shop7@" + first
	var want []string
	for i, run := range []struct {
		build
		flags []string
	}{
		{old, []string{"--bridge", first}},
		{current, []string{"--bridge", second, "--bridge-name", name}},
		{current, []string{"--bridge", first}},
	} {
		if i == 1 {
			office.restartAs(t, current)
		}
		shop.flags = slices.Concat(common, run.flags)
		shop.start(t, run.peer)
		want = append(want, fmt.Sprint("sales/", i))
		shop.post(t, node.Post{Topic: want[i], Text: []byte("text")})
		office.wantTopics(t, want)
		testkit.Succeeds(t, patience, "the bridge has sent one sale", func() error {
			if b := shop.status(t).Bridge; b.Sent != 1 || b.BehindMS != 0 || b.Name != name {
				return fmt.Errorf("in run %d it says %+v", i, b)
			}
			return nil
		})
		shop.stop(t)
	}
}

// aNamedBridgeContinues has one release run a bridge with --bridge-name, and the other continue at
// a new address. It must send only its own sale. It must not warn of the move either, because the
// first release has recorded that the same site answered at the old address.
func aNamedBridgeContinues(t *testing.T, writer, reader build) {
	addrs := []string{nodetest.Addr(t), nodetest.Addr(t)}
	office := newSaver(t, "office")
	office.flags = append(office.flags, "--mqtt", addrs[0], "--mqtt", addrs[1])
	office.start(t, writer.peer)
	values{}.await(t, office) // until its peer answers
	shop := newSaver(t, "shop")
	common := append(shop.flags, "--bridge-id", "shop7", "--bridge-name", "hq", "--bridge-out", "sales/#")
	var want []string
	for i, run := range []build{writer, reader} {
		if run == reader {
			office.restartAs(t, reader)
		}
		shop.flags = slices.Concat(common, []string{"--bridge", addrs[i]})
		shop.start(t, run.peer)
		want = append(want, fmt.Sprint("sales/", i))
		shop.post(t, node.Post{Topic: want[i], Text: []byte("text")})
		office.wantTopics(t, want)
		shop.awaitValueOnDisk(t, `"addrs":["`+addrs[i])
		testkit.Succeeds(t, patience, "the bridge has sent one sale", func() error {
			if b := shop.status(t).Bridge; b.Sent != 1 || b.BehindMS != 0 || b.Name != "bridge/shop7@hq" {
				return fmt.Errorf("in run %d it says %+v", i, b)
			}
			return nil
		})
		for _, warning := range shop.status(t).Warnings {
			if warning.Cause == "bridge-moved" {
				t.Errorf("run %d warns: %s", i, warning.Text)
			}
		}
		shop.stop(t)
	}
}

// wantTopics waits until the peer has as many events as there are topics, and wants one event of each topic.
func (m *machine) wantTopics(t *testing.T, want []string) {
	t.Helper()
	var got []string
	for _, message := range m.history(t, len(want)) {
		got = append(got, message.Topic)
	}
	slices.Sort(got)
	if !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Fatalf("%s has %q, want %q", m.name, got, want)
	}
}

// siteNames returns the topics of the records by which bridges know the peer's site.
func (m *machine) siteNames(t *testing.T) (topics []string) {
	t.Helper()
	records, err := m.client.Values(t.Context(), "$hearsay/site/+")
	must(t, err)
	for _, record := range records {
		topics = append(topics, record.Topic)
	}
	slices.Sort(topics)
	return topics
}
