package transport

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"hearsay/peer/discovery"
	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/iface"
	"hearsay/peer/wire"
)

// Addr is the address of the listener. Any goroutine may call it.
func (l *Links) Addr() netip.AddrPort { return l.sockets.Addr }

// ParseAdvertise reads Config.Advertise. A part that is left out is zero in the result.
func ParseAdvertise(text string) (netip.AddrPort, error) {
	host, portText, err := net.SplitHostPort(text)
	hasPort := err == nil
	if !hasPort {
		host = strings.TrimSuffix(strings.TrimPrefix(text, "["), "]")
	}
	var port uint64
	if hasPort {
		port, err = strconv.ParseUint(portText, 10, 16)
		if err != nil || port < wire.MinPort {
			return netip.AddrPort{}, fmt.Errorf("%q: peers dial only the ports %d to 65535; publish one of those", text, wire.MinPort)
		}
	}
	if host == "" {
		return netip.AddrPortFrom(netip.Addr{}, uint16(port)), nil
	}
	ip, err := netip.ParseAddr(host)
	if err != nil {
		return netip.AddrPort{}, fmt.Errorf("%q is not an address such as 192.168.1.5:50000, 192.168.1.5 or :50000; peers pass on no DNS names", text)
	}
	if ip = ip.Unmap(); ip.IsUnspecified() || ip.IsMulticast() || ip.Zone() != "" {
		return netip.AddrPort{}, fmt.Errorf("%q: others cannot dial %s; name an address of the host, or only the port", text, ip)
	}
	return netip.AddrPortFrom(ip, uint16(port)), nil
}

// BoundHost returns the one address of a listener that was opened for listen. It is invalid if that listens at all of them.
func BoundHost(listen string, listener netip.AddrPort) netip.Addr {
	host, _, _ := net.SplitHostPort(listen)
	if ip := listener.Addr().Unmap(); host != "" && !ip.IsUnspecified() {
		return ip
	}
	return netip.Addr{}
}

// Advertised is where others are told to dial the node. A part that is zero goes without saying.
func (l *Links) Advertised() netip.AddrPort {
	at, _ := ParseAdvertise(l.cfg.Advertise) // the node has checked it
	bound := l.bound
	if at.Addr().IsValid() || !bound.IsValid() || bound.IsLoopback() || bound.Zone() != "" {
		return at
	}
	return netip.AddrPortFrom(bound, at.Port())
}

// JoinPorts is how many ports are tried at a host of the join list: several if the list leaves the port open.
func JoinPorts(join []string) int {
	items := strings.Split(strings.Join(join, ","), ",")
	withoutPort := func(item string) bool {
		item = strings.TrimSpace(item)
		_, _, err := net.SplitHostPort(item)
		return err != nil && item != ""
	}
	if slices.ContainsFunc(items, withoutPort) {
		return discovery.JoinPorts
	}
	return 1
}

// sourceKey carries the node's bound host to the system's Dial, through any Network that wraps it.
type sourceKey struct{}

// withSource makes dials come from an address, where that is on the network of the far side. The far side dials back to the
// address that it sees. On other networks the system chooses, since the far side may have no route to this one.
func withSource(ctx context.Context, source netip.Addr) context.Context {
	if !source.IsValid() {
		return ctx
	}
	return context.WithValue(ctx, sourceKey{}, source)
}

// sourceFor returns the local address for a dial, or nil to let the system choose.
func sourceFor(ctx context.Context, to netip.Addr) net.Addr {
	source, ok := ctx.Value(sourceKey{}).(netip.Addr)
	if !ok {
		return nil
	}
	own, _ := net.InterfaceAddrs() // without them, the system chooses
	for _, addr := range own {
		prefix, err := netip.ParsePrefix(addr.String())
		if err == nil && prefix.Contains(source) && prefix.Contains(to) {
			return net.TCPAddrFromAddrPort(netip.AddrPortFrom(source, 0))
		}
	}
	return nil
}

// OwnAddr is where others reach this peer, as far as it can tell: the listener's address, or if that
// is a wildcard the address its links use.
func (l *Links) OwnAddr() netip.AddrPort {
	if !l.sockets.Addr.Addr().IsUnspecified() {
		return l.sockets.Addr
	}
	for _, id := range l.connIDs() {
		if a, err := netip.ParseAddrPort(l.conns[id].net.LocalAddr().String()); err == nil {
			return netip.AddrPortFrom(a.Addr().Unmap(), l.sockets.Addr.Port())
		}
	}
	return netip.AddrPortFrom(hostAddr(l.cfg.Interfaces), l.sockets.Addr.Port())
}

// hostAddr is an address of this machine that others may reach: of the named interfaces, or else of
// any that is up; loopback only if there is nothing else.
func hostAddr(names []string) netip.Addr {
	best := netip.IPv6Unspecified()
	interfaces, err := net.Interfaces()
	if err != nil {
		return best
	}
	for _, i := range interfaces {
		if i.Flags&net.FlagUp == 0 || len(names) > 0 && !iface.Named(i, names...) {
			continue
		}
		addrs, err := i.Addrs()
		if err != nil {
			continue
		}
		for _, a := range addrs {
			p, err := netip.ParsePrefix(a.String())
			if err != nil || !p.Addr().Is4() {
				continue
			}
			if !p.Addr().IsLoopback() {
				return p.Addr()
			}
			best = p.Addr()
		}
	}
	return best
}

// Setting is how this peer looks for others, for the explanation of why it finds none.
func (l *Links) Setting() doctor.Setting {
	set := doctor.Setting{Keyed: l.cfg.Keys != nil, Join: len(l.cfg.Join) > 0, Interfaces: l.cfg.Interfaces, Deaf: l.announcer.selfTest.failed}
	if l.sockets.Group != nil {
		set.GroupPort = l.cfg.Group.Port()
	}
	if m, ok := l.sockets.Group.(*discovery.Multicast); ok {
		joined := m.Joined()
		set.Interfaces = nil
		for _, i := range joined {
			set.Interfaces = append(set.Interfaces, i.Name)
		}
		// Unless it is told to, a peer joins on loopback only for want of a network.
		onLoopback := slices.ContainsFunc(joined, func(i discovery.Interface) bool { return i.Addr.IsLoopback() })
		set.Offline = len(l.cfg.Interfaces) == 0 && !l.bound.IsLoopback() && (onLoopback || len(joined) == 0)
	}
	set.MovedTo = l.MovedTo()
	return set
}

// MovedTo is the TCP port of a peer that wanted the first one, which was taken. Otherwise it is 0.
func (l *Links) MovedTo() uint16 {
	_, port, _ := net.SplitHostPort(l.cfg.Listen) // the node has checked it
	if port == "0" && l.sockets.Addr.Port() != wire.MinPort && !l.cfg.Visitor {
		return l.sockets.Addr.Port()
	}
	return 0
}
