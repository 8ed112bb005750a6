package discovery

import (
	"fmt"
	"net/netip"
	"testing"

	"hearsay/internal/testkit"
)

func TestMoreInterfacesThanOneSocketJoins(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	if !testkit.Isolate(t) {
		return
	}
	const count = MaxInterfaces + 3
	for i := range count {
		addVeth(t, fmt.Sprint("e", i), fmt.Sprintf("10.99.%d.1/24", i))
	}
	m := open(t, Config{Group: someGroup(), Rescan: fast})
	send(t, m, "everywhere")
	heard := map[int]bool{}
	for range count {
		heard[wantNext(t, m, "everywhere").Interface] = true
	}
	if len(heard) != count {
		t.Errorf("heard on %d of %d interfaces", len(heard), count)
	}
	ip(t, "link del e%d", count-1)
	eventually(t, "the last one is left", func() bool { return len(m.Joined()) == count-1 })
	if err := m.Close(); err != nil || len(m.watcher.holders) != 2 || m.Stats().Errors != 0 {
		t.Errorf("%v; %d further sockets; %+v", err, len(m.watcher.holders), m.Stats())
	}
}

func TestOfTooManyInterfacesTheRoutedOneIsKept(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	if !testkit.Isolate(t) {
		return
	}
	for i := range maxJoined {
		ip(t, "link add name b%d up type bridge", i)
		ip(t, "addr add 10.98.%d.1/24 dev b%d", i, i)
	}
	addVeth(t, "lan", "10.99.1.1/24")
	ip(t, "route add default via 10.99.1.254")
	eventually(t, "the LAN comes first, and one bridge is left", func() bool {
		chosen, left, err := Choose(Config{})
		return err == nil && len(chosen) == maxJoined && chosen[0].Name == "lan" && len(left) == 1
	})
}

func TestLoopbackStandsInWhileNoInterfaceHasACarrier(t *testing.T) {
	if !testkit.Isolate(t) {
		return
	}
	ip(t, "link set lo up")
	m := open(t, Config{Group: someGroup(), Rescan: fast})
	wantJoined(t, m, "lo@127.0.0.1")
	addVeth(t, "e0", "10.99.1.1/24")
	wantJoined(t, m, "e0@10.99.1.1")
	ip(t, "link set e0x down")
	wantJoined(t, m, "lo@127.0.0.1 e0@10.99.1.1")
}

// The other interfaces stay joined: the peer still dials those that it hears there.
func TestAPeerOfThisMachineIsHeardOnceFromItsSource(t *testing.T) {
	if !testkit.Isolate(t) {
		return
	}
	addVeth(t, "e0", "10.99.1.1/24")
	addVeth(t, "e1", "10.99.2.1/24")
	ip(t, "addr add 10.99.2.2/24 dev e1")
	group, source := someGroup(), netip.MustParseAddr("10.99.2.2")
	listener := open(t, Config{Group: group})
	sender := open(t, Config{Group: group, Source: source})
	wantJoined(t, sender, "e0@10.99.1.1 e1@10.99.2.2")
	for _, text := range []string{"hello", "hello", "goodbye"} {
		send(t, sender, text)
		if d := wantNext(t, listener, text); d.From.Addr() != source {
			t.Errorf("%s came from %v", text, d.From)
		}
	}
}
