package overlay

import (
	"net/netip"
	"slices"

	"hearsay/internal/core/wire"
)

// withNextPorts returns the join list's addresses, plus the next few ports of each host whose default port has no peer of
// this mesh. For example, HOST:49152 adds HOST:49153 and so on, because a peer that finds the default port in use listens on
// the next free one. Addresses are added only while the list is shorter than maxJoin.
func (o *Overlay) withNextPorts(addrs []netip.AddrPort) []netip.AddrPort {
	all := slices.Clone(addrs)
	for step := 1; step < o.cfg.JoinPorts; step++ {
		for _, addr := range addrs {
			p := o.at(plain(addr))
			if p == nil || !p.vacant || addr.Port() != wire.MinPort {
				continue
			}
			next := netip.AddrPortFrom(addr.Addr(), addr.Port()+uint16(step))
			if len(all) < maxJoin && !slices.Contains(all, next) {
				all = append(all, next)
			}
		}
	}
	return all
}
