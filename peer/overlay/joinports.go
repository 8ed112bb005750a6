package overlay

import (
	"net/netip"
	"slices"

	"hearsay/peer/wire"
)

// withNextPorts returns the addresses of the join list, and the next ports of each host whose first port has no peer of ours:
// a peer that finds that port taken listens on the next free one. They fill only the room that the list leaves.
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
