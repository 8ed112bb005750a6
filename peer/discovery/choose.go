package discovery

import (
	"cmp"
	"net"
	"net/netip"
	"slices"
)

// maxJoined is how many interfaces are joined in all. Our own announcement comes back on each, and must leave room in
// receiveQueue. Others are logged and left: see rank for which.
const maxJoined = 5 * MaxInterfaces

// Choose returns the interfaces that Open would join now, the most promising first, and those that are too many.
func Choose(cfg Config) (chosen, left []Interface, err error) {
	group, err := checkGroup(cfg.Group)
	if err != nil {
		return nil, nil, err
	}
	if err := checkNames(cfg.Interfaces); err != nil {
		return nil, nil, err
	}
	found, err := choice{names: cfg.Interfaces, group: group, source: cfg.Source}.places()
	var all []Interface
	for _, p := range found {
		all = append(all, Interface{Name: p.Name, Index: p.Index, Addr: p.addrs[0]})
	}
	n := min(len(all), maxJoined)
	return all[:n:n], all[n:], err
}

// choice is what decides which interfaces are joined: the fields of Config.
type choice struct {
	names  []string
	group  netip.AddrPort
	source netip.Addr
}

// places returns the interfaces to be joined now, the most promising first: the named ones that are up and have an address,
// or all that suit. More than maxJoined may be returned.
func (c choice) places() ([]place, error) {
	all, err := upWithAddress(c.group.Addr().Is6())
	if err != nil {
		return nil, err
	}
	var found []place
	for _, p := range all {
		if i := slices.Index(p.addrs, c.source); i > 0 {
			p.addrs = slices.Concat(p.addrs[i:i+1], p.addrs[:i], p.addrs[i+1:])
		}
		if eligible(p.Interface, c.names) {
			found = append(found, p)
		}
	}
	if len(c.names) == 0 {
		found = append(distinct(found), c.loopback(all, found)...)
	}
	var routed netip.Addr
	if len(found) > 1 {
		routed = routedSource(c.group)
	}
	slices.SortStableFunc(found, func(a, b place) int { return cmp.Compare(c.rank(a, routed), c.rank(b, routed)) })
	return found, nil
}

// loopback returns the loopback interface if peers of this machine cannot meet us on the others: those have no carrier, or we
// listen on loopback alone. IPv6 has no multicast there.
func (c choice) loopback(all, others []place) []place {
	online := slices.ContainsFunc(others, place.hasCarrier)
	if online && !c.source.IsLoopback() || c.group.Addr().Is6() {
		return nil
	}
	i := slices.IndexFunc(all, place.isLoopback)
	if i < 0 {
		return nil
	}
	lo := all[i]
	if c.source.IsLoopback() {
		lo.addrs = append([]netip.Addr{c.source}, lo.addrs...) // Linux answers at all of 127.0.0.0/8
	}
	return []place{lo}
}

// rank is lowest for the interface by which others most probably reach us.
func (c choice) rank(p place, routed netip.Addr) int {
	switch {
	case p.addrs[0] == c.source:
		return 0
	case !p.hasCarrier():
		return 3
	case slices.Contains(p.addrs, routed):
		return 1
	}
	return 2
}

// routedSource returns the address from which the system itself would send to the group: that of the default route, as a rule.
// It sends nothing. The result is invalid if there is no route.
func routedSource(group netip.AddrPort) netip.Addr {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(group))
	if err != nil {
		return netip.Addr{}
	}
	defer func() { _ = conn.Close() }()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
}

func (p place) hasCarrier() bool { return p.Flags&net.FlagRunning != 0 }
func (p place) isLoopback() bool { return p.Flags&net.FlagLoopback != 0 }
