package discovery

import (
	"cmp"
	"net"
	"net/netip"
	"slices"

	"hearsay/internal/discovery/iface"
)

// maxJoined is the maximum number of interfaces on which the multicast group is joined. Our own announcement loops back once on
// each interface, and those copies must not fill receiveQueue. Further interfaces are logged and skipped. choice.rank decides
// which interfaces come first.
const maxJoined = 5 * MaxInterfaces

// Choose returns the interfaces on which Open would join the multicast group now, best first. left lists the suitable
// interfaces that exceed the limit.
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

// choice holds the fields of Config that determine on which interfaces the multicast group is joined.
type choice struct {
	names  []string
	group  netip.AddrPort
	source netip.Addr
}

// places returns the interfaces to join now, best first. If interfaces are configured by name, it returns those that are up and
// have an address. Otherwise it returns all suitable interfaces. The result may be longer than maxJoined.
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
		if iface.Eligible(p.Interface, c.names) {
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

// loopback returns the loopback interface if peers on this host cannot discover us on any other interface. That happens when no
// other interface has a carrier, or when we listen only on loopback. It returns nil for an IPv6 group, because IPv6 has no
// multicast on loopback.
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

// rank returns the sort key of an interface. The interface on which other peers are most likely to reach us has the lowest key.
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

// routedSource returns the source address that the operating system would use to send to the group. That is usually the address
// of the default route's interface. It sends no packet. The result is invalid if there is no route.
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
