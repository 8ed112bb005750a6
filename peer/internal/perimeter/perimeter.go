// Package perimeter decides from which addresses a peer without a key may be used. A peer with a
// key needs no such rule, because each link and each HTTP client proves that it has the key.
//
// A [Perimeter] checks the addresses of links and of clients while the peer runs. [Doors]
// checks at the start that MQTT's passwords and ACL are not bypassed by a door that is open.
package perimeter

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/doctor"
)

const (
	// subnetsFor is how long the list of this machine's subnets is reused. So a flood of
	// connections causes few system calls, and a new address of the machine still counts soon.
	subnetsFor = time.Second
	// maxJoined limits the addresses of --join that are kept while lookups fail. At the limit, the
	// oldest are dropped.
	maxJoined = 1024
	// lanBits is the prefix length of an IPv6 LAN (RFC 7421).
	lanBits = 64
)

// sharedSpace is the range of RFC 6598, which VPNs such as Tailscale use.
var sharedSpace = netip.MustParsePrefix("100.64.0.0/10")

// Perimeter is the set of addresses that a peer accepts. It is safe for concurrent use. A nil
// Perimeter accepts all addresses.
type Perimeter struct {
	confined atomic.Bool // only loopback is accepted

	mu          sync.Mutex
	joined      []netip.Prefix // the addresses that --join names
	subnets     []netip.Prefix
	subnetsAt   time.Time
	listSubnets func() []netip.Prefix
}

// New returns the perimeter of a peer. It is nil if the peer has a key, or expects to be open.
func New(keyed, expectOpen bool) *Perimeter {
	if keyed || expectOpen {
		return nil
	}
	return &Perimeter{listSubnets: ownSubnets}
}

// Confine narrows the perimeter to loopback.
func (p *Perimeter) Confine() {
	if p != nil {
		p.confined.Store(true)
	}
}

// Confined reports whether the perimeter is loopback.
func (p *Perimeter) Confined() bool { return p != nil && p.confined.Load() }

// Check returns nil if the peer accepts addr. Otherwise it returns [doctor.ErrBeyondLAN] or
// [doctor.ErrBeyondLoopback].
func (p *Perimeter) Check(addr netip.Addr) error {
	addr = addr.Unmap().WithZone("")
	switch {
	case p == nil, addr.IsLoopback():
		return nil
	case !addr.IsValid():
		return nil // The connection is not over IP, such as one on a Unix socket.
	case p.confined.Load():
		return doctor.ErrBeyondLoopback
	case addr.IsPrivate(), addr.IsLinkLocalUnicast(), sharedSpace.Contains(addr), p.isKnown(addr):
		return nil
	}
	return doctor.ErrBeyondLAN
}

// isKnown reports whether --join names addr, or one of this machine's subnets has it.
func (p *Perimeter) isKnown(addr netip.Addr) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	hasAddr := func(known netip.Prefix) bool { return widen(known).Contains(addr) }
	if slices.ContainsFunc(p.joined, hasAddr) {
		return true
	}
	if time.Since(p.subnetsAt) >= subnetsFor {
		p.subnets = p.listSubnets()
		p.subnetsAt = time.Now()
	}
	return slices.ContainsFunc(p.subnets, hasAddr)
}

// widen turns a single IPv6 address into its /64. DHCPv6 assigns an address without its subnet, and
// a host with privacy extensions (RFC 8981) dials from other addresses than the one in its name.
func widen(p netip.Prefix) netip.Prefix {
	if p.Addr().Is6() && p.IsSingleIP() {
		return netip.PrefixFrom(p.Addr(), lanBits)
	}
	return p
}

// Joined records the addresses to which --join has resolved. If a lookup has failed, complete is
// false, and the earlier addresses remain valid too.
func (p *Perimeter) Joined(addrs []netip.AddrPort, complete bool) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if complete {
		p.joined = nil
	}
	for _, at := range addrs {
		addr := at.Addr().Unmap()
		if host := netip.PrefixFrom(addr, addr.BitLen()); !slices.Contains(p.joined, host) {
			p.joined = append(p.joined, host)
		}
	}
	p.joined = p.joined[max(0, len(p.joined)-maxJoined):]
}

func ownSubnets() (subnets []netip.Prefix) {
	addrs, _ := net.InterfaceAddrs() // After an error the list is empty, which is the safe side.
	for _, addr := range addrs {
		if prefix, err := netip.ParsePrefix(addr.String()); err == nil {
			subnets = append(subnets, prefix)
		}
	}
	return subnets
}
