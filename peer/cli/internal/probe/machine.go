package probe

import (
	"cmp"
	"errors"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"syscall"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
	"hearsay/internal/discovery/iface"
	"hearsay/peer/node"
)

func ownAddresses() (own []netip.Prefix) {
	addrs, _ := net.InterfaceAddrs() // checkInterfaces reports the same error
	for _, a := range addrs {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			own = append(own, prefix)
		}
	}
	return own
}

func (r *run) isLocal(addr netip.Addr) bool {
	return addr.IsLoopback() || slices.ContainsFunc(r.own, func(p netip.Prefix) bool { return p.Addr() == addr.WithZone("") })
}

// networkOf returns addr, an address of this machine, together with the prefix length of its network.
func (r *run) networkOf(addr netip.Addr) netip.Prefix {
	addr = addr.WithZone("")
	if i := slices.IndexFunc(r.own, func(p netip.Prefix) bool { return p.Addr() == addr }); i >= 0 {
		return r.own[i]
	}
	return netip.PrefixFrom(addr, addr.BitLen())
}

func (r *run) discovery() discovery.Config {
	return discovery.Config{Group: r.cfg.Group, Interfaces: r.cfg.Interfaces, Source: r.source}
}

func (r *run) checkInterfaces() {
	n := &r.seen.Network
	all, err := net.Interfaces()
	n.Err = text(err)
	n.Online = slices.ContainsFunc(all, leadsOut)
	n.LinkLocal = onlyLinkLocal(all, r.cfg.Interfaces)
	n.LocalOnly = r.source.IsLoopback()
	if r.cfg.NoMulticast || err != nil {
		return
	}
	r.seen.Multicast.Group = r.cfg.Group
	chosen, left, err := discovery.Choose(r.discovery())
	n.Err = text(err)
	n.Left = len(left)
	for _, c := range chosen {
		i := slices.IndexFunc(all, func(i net.Interface) bool { return i.Index == c.Index })
		if i < 0 {
			continue // the interface appeared after it was listed above
		}
		flags := all[i].Flags
		n.Used = append(n.Used, doctor.Interface{
			Name: c.Name, Addr: r.networkOf(c.Addr), MTU: all[i].MTU, Carrier: flags&net.FlagRunning != 0, Loopback: flags&net.FlagLoopback != 0,
		})
	}
	leaves := slices.ContainsFunc(n.Used, func(i doctor.Interface) bool { return !i.Loopback })
	if len(r.cfg.Interfaces) > 0 && len(n.Used) > 0 && !leaves {
		n.LocalOnly = true
	}
}

func leadsOut(i net.Interface) bool {
	if i.Flags&net.FlagLoopback != 0 || i.Flags&net.FlagRunning == 0 {
		return false
	}
	addrs, _ := i.Addrs() // an interface with unreadable addresses counts as unusable
	return len(addrs) > 0
}

// onlyLinkLocal returns the value of doctor.Network.LinkLocal. An empty list of allowed names allows all interfaces.
func onlyLinkLocal(all []net.Interface, allowed []string) (names []string) {
	isUsable := func(a net.Addr) bool {
		prefix, err := netip.ParsePrefix(a.String())
		return err != nil || prefix.Addr().Is4() || !prefix.Addr().IsLinkLocalUnicast()
	}
	for _, i := range all {
		if !leadsOut(i) || i.Flags&net.FlagMulticast == 0 || len(allowed) > 0 && !iface.Named(i, allowed...) {
			continue
		}
		addrs, _ := i.Addrs() // leadsOut has just read them
		if slices.ContainsFunc(addrs, isUsable) {
			return nil
		}
		names = append(names, i.Name)
	}
	return names
}

// checkPorts checks whether the ports that the peer would listen on are free. It returns a listener
// on which remote peers can dial the doctor back. That listener uses the peer's own port if it is
// free, and otherwise a random one. The result is nil if no port can be opened.
func (r *run) checkPorts() net.Listener {
	p := &r.seen.Ports
	for _, flag := range slices.Sorted(maps.Keys(r.cfg.Services)) {
		l, err := net.Listen("tcp", r.cfg.Services[flag])
		if err != nil {
			taken := node.PortTaken(err) && !errors.Is(err, syscall.EACCES)
			p.Services = append(p.Services, doctor.Service{Flag: flag, Taken: taken, Err: err.Error()})
			continue
		}
		_ = l.Close() // the listener has accepted no connection, so the error does not matter
	}

	network := node.SystemNetwork()
	host, _, _ := net.SplitHostPort(r.cfg.ListenAddr()) // Listen reports the same error
	p.Fixed = portOf(r.cfg.Listen) != 0
	p.Wanted = cmp.Or(portOf(r.cfg.Listen), wire.MinPort)
	l, err := network.Listen(r.cfg.ListenAddr())
	if node.PortTaken(err) {
		l, err = network.Listen(net.JoinHostPort(host, "0"))
	}
	if err != nil {
		p.Err = err.Error()
		return nil
	}
	p.Got = portOf(l.Addr().String())
	return l
}

// portOf returns the port of addr, or 0 if addr has no port.
func portOf(addr string) uint16 {
	_, port, _ := net.SplitHostPort(addr)
	number, err := strconv.ParseUint(port, 10, 16)
	if err != nil {
		return 0
	}
	return uint16(number)
}
