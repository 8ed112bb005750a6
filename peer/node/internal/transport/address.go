package transport

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
	"hearsay/internal/discovery/iface"
	"hearsay/internal/discovery/joinlist"
)

// Addr returns the address of the listener. It is safe for concurrent use.
func (l *Links) Addr() netip.AddrPort { return l.sockets.Addr }

// ParseAdvertise parses Config.Advertise. If the host or the port is omitted, that part of the result is zero.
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

// BoundHost returns the IP address that a listener is bound to. The listen argument is the address that the listener was
// opened with. The result is invalid if the listener listens on all addresses.
func BoundHost(listen string, listener netip.AddrPort) netip.Addr {
	host, _, _ := net.SplitHostPort(listen)
	if ip := listener.Addr().Unmap(); host != "" && !ip.IsUnspecified() {
		return ip
	}
	return netip.Addr{}
}

// Advertised returns the address that the node asks other peers to dial. A zero host or port means that the default applies.
func (l *Links) Advertised() netip.AddrPort {
	at, _ := ParseAdvertise(l.cfg.Advertise) // the node has already validated this setting
	bound := l.bound
	if at.Addr().IsValid() || !bound.IsValid() || bound.IsLoopback() || bound.Zone() != "" {
		return at
	}
	return netip.AddrPortFrom(bound, at.Port())
}

// JoinPorts returns how many ports are tried on each host in join, the configured peer addresses.
// That is 1 if every entry names a port, and otherwise discovery.JoinPorts.
func JoinPorts(join []string) int {
	items := joinlist.Items(join)
	withoutPort := func(item string) bool {
		_, _, err := net.SplitHostPort(item)
		return err != nil
	}
	if slices.ContainsFunc(items, withoutPort) {
		return discovery.JoinPorts
	}
	return 1
}

// sourceKey is the context key for the IP address that the node's listener is bound to.
// A context value reaches System.Dial even if another Network, such as a test's, wraps System.
type sourceKey struct{}

// withSource returns a context that makes dials use source as their local address, if source is in the remote peer's subnet.
// This matters because the remote peer dials back to the address that it sees. For other subnets the operating system chooses
// the local address, because the remote peer may have no route to source.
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
	own, _ := net.InterfaceAddrs() // after an error the list is empty, and the operating system chooses
	for _, addr := range own {
		prefix, err := netip.ParsePrefix(addr.String())
		if err == nil && prefix.Contains(source) && prefix.Contains(to) {
			return net.TCPAddrFromAddrPort(netip.AddrPortFrom(source, 0))
		}
	}
	return nil
}

// OwnAddr returns this peer's best guess of the address at which other peers reach it. That is the listener's address. If the
// listener uses a wildcard address, it is the local address of the peer's connections.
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

// hostAddr returns an address of this machine that other machines may be able to reach. It considers the named interfaces, or
// all interfaces that are up if names is empty. It returns a loopback address only if there is no other.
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

// Setting describes how this peer discovers other peers. It is used to explain why the peer finds none.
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
		// If no interface is configured, a peer joins the multicast group on loopback only as a last resort.
		// So a loopback membership means that the machine has no network.
		onLoopback := slices.ContainsFunc(joined, func(i discovery.Interface) bool { return i.Addr.IsLoopback() })
		set.Offline = len(l.cfg.Interfaces) == 0 && !l.bound.IsLoopback() && (onLoopback || len(joined) == 0)
	}
	set.MovedTo = l.MovedTo()
	return set
}

// MovedTo returns the listener's TCP port if the default port, wire.MinPort, was in use and the peer took another.
// Otherwise it returns 0.
func (l *Links) MovedTo() uint16 {
	_, port, _ := net.SplitHostPort(l.cfg.Listen) // the node has already validated this setting
	if port == "0" && l.sockets.Addr.Port() != wire.MinPort && !l.cfg.Visitor {
		return l.sockets.Addr.Port()
	}
	return 0
}
