package discovery

import (
	"net/netip"
	"testing"

	"hearsay/internal/testkit"
)

// Two peers on a network that has IPv6 alone find each other, and answer from an address that others can be told.
func TestIPv6Alone(t *testing.T) {
	if !testkit.Isolate(t) {
		return
	}
	group := netip.AddrPortFrom(netip.MustParseAddr("ff12::4d4d"), 49152)
	far := startFar(t, group.String())
	m := open(t, Config{Group: group, Rescan: fast})
	ip(t, "link add va type veth peer name vb netns %d", far.pid)
	ip(t, "addr add fd77::1/64 dev va nodad")
	ip(t, "link set va up")
	far.ip(t, "addr add fd77::2/64 dev vb nodad")
	far.ip(t, "link set vb up")
	changed(t, m)
	d := hello(t, m, "over six")
	if d.From.Addr().String() != "fd77::2" || !d.Unicast {
		t.Errorf("answered from %v, unicast %v", d.From, d.Unicast)
	}
	wantJoined(t, m, "va@fd77::1")
}
