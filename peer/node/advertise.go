package node

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"hearsay/peer/discovery"
	"hearsay/peer/wire"
)

// parseAdvertise reads Config.Advertise. A part that is left out is zero in the result.
func parseAdvertise(text string) (netip.AddrPort, error) {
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

// boundHost returns the one address at which the node listens. It is invalid if the node listens at all of them.
func (n *Node) boundHost() netip.Addr {
	host, _, _ := net.SplitHostPort(n.cfg.Listen)
	if ip := n.addr.Addr().Unmap(); host != "" && !ip.IsUnspecified() {
		return ip
	}
	return netip.Addr{}
}

// advertised is where others are told to dial the node. A part that is zero goes without saying.
func (n *Node) advertised() netip.AddrPort {
	at, _ := parseAdvertise(n.cfg.Advertise) // checked by withDefaults
	bound := n.boundHost()
	if at.Addr().IsValid() || !bound.IsValid() || bound.IsLoopback() || bound.Zone() != "" {
		return at
	}
	return netip.AddrPortFrom(bound, at.Port())
}

// joinPorts is how many ports are tried at a host of the join list: several if the list leaves the port open.
func joinPorts(join []string) int {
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
