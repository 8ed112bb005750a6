package perimeter

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"hearsay/internal/core/doctor"
)

// onMachine returns the default perimeter of a machine with these addresses.
func onMachine(own ...string) *Perimeter {
	p := New(false, false)
	p.listSubnets = func() (subnets []netip.Prefix) {
		for _, text := range own {
			subnets = append(subnets, netip.MustParsePrefix(text))
		}
		return subnets
	}
	return p
}

func accepts(p *Perimeter, addr string) bool { return p.Check(netip.MustParseAddr(addr)) == nil }

func TestAnOpenPeerAcceptsOnlyTheLocalNetworks(t *testing.T) {
	p := onMachine("203.0.113.2/30", "192.0.2.9/32", "2001:db8:1::5/64", "2001:db8:2::5/128")
	for _, addr := range []string{
		"127.0.0.1", "::1", "10.1.2.3", "172.31.255.1", "192.168.0.1", "169.254.1.1", "100.64.0.1", "100.127.255.254",
		"fd00::1", "fe80::1%eth0", "::ffff:10.0.0.1", "203.0.113.1", "::ffff:203.0.113.1", "2001:db8:1::9", "2001:db8:2::9",
	} {
		assert.True(t, accepts(p, addr), addr)
	}
	for _, addr := range []string{
		"198.51.100.2", "::ffff:198.51.100.2", "172.32.0.1", "100.63.255.255", "100.128.0.1", "203.0.113.4", "192.0.2.10", "2001:db8:3::1",
	} {
		assert.ErrorIs(t, p.Check(netip.MustParseAddr(addr)), doctor.ErrBeyondLAN, addr)
		assert.True(t, accepts(New(true, false), addr), "with a key: %s", addr)
		assert.True(t, accepts(New(false, true), addr), "open on purpose: %s", addr)
	}
}

func TestAJoinedAddressCountsUntilALookupOmitsIt(t *testing.T) {
	p := onMachine()
	p.Joined([]netip.AddrPort{netip.MustParseAddrPort("198.51.100.2:49152")}, true)
	p.Joined(nil, false)
	assert.True(t, accepts(p, "198.51.100.2"), "a failed lookup changes nothing")
	p.Joined([]netip.AddrPort{netip.MustParseAddrPort("198.51.100.3:49152")}, true)
	assert.False(t, accepts(p, "198.51.100.2"))
	assert.True(t, accepts(p, "198.51.100.3"))
}

func TestAJoinedIPv6HostMayDialFromATemporaryAddress(t *testing.T) {
	p := onMachine()
	p.Joined([]netip.AddrPort{netip.MustParseAddrPort("[2001:db8:1::2]:49152")}, true)
	assert.True(t, accepts(p, "2001:db8:1:0:9c1f:4e2:77aa:10b3"))
	assert.False(t, accepts(p, "2001:db8:1:1::2"))
}

func TestANewSubnetOfTheMachineCountsSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := onMachine()
		assert.False(t, accepts(p, "203.0.113.1"))
		p.listSubnets = onMachine("203.0.113.2/24").listSubnets
		time.Sleep(subnetsFor)
		assert.True(t, accepts(p, "203.0.113.1"))
	})
}

func TestAConfinedPeerAcceptsOnlyLoopback(t *testing.T) {
	p := onMachine("10.0.0.1/24")
	p.Confine()
	assert.True(t, accepts(p, "127.0.0.2"))
	assert.ErrorIs(t, p.Check(netip.MustParseAddr("10.0.0.2")), doctor.ErrBeyondLoopback)
}
