package discovery

import (
	"net"
	"net/netip"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// packetConn is a UDP socket that tells where a datagram was sent to, and by which interface: an ipv4.PacketConn, or an
// ipv6Conn, which looks like one.
type packetConn interface {
	ReadFrom(b []byte) (n int, cm *ipv4.ControlMessage, src net.Addr, err error)
	WriteTo(b []byte, cm *ipv4.ControlMessage, dst net.Addr) (n int, err error)
	JoinGroup(ifi *net.Interface, group net.Addr) error
	LeaveGroup(ifi *net.Interface, group net.Addr) error
	SetControlMessage(cf ipv4.ControlFlags, on bool) error
	SetMulticastInterface(ifi *net.Interface) error
	SetMulticastLoopback(on bool) error
	SetMulticastTTL(ttl int) error
	SetWriteDeadline(t time.Time) error
	Close() error
}

func newPacketConn(c net.PacketConn, v6 bool) packetConn {
	if v6 {
		return ipv6Conn{ipv6.NewPacketConn(c)}
	}
	return ipv4.NewPacketConn(c)
}

type ipv6Conn struct{ *ipv6.PacketConn }

func (c ipv6Conn) ReadFrom(b []byte) (n int, cm *ipv4.ControlMessage, src net.Addr, err error) {
	n, from, src, err := c.PacketConn.ReadFrom(b)
	if from != nil {
		cm = &ipv4.ControlMessage{Dst: from.Dst, IfIndex: from.IfIndex}
	}
	return n, cm, src, err
}

func (c ipv6Conn) WriteTo(b []byte, cm *ipv4.ControlMessage, dst net.Addr) (n int, err error) {
	var by *ipv6.ControlMessage
	if cm != nil {
		by = &ipv6.ControlMessage{Src: cm.Src, IfIndex: cm.IfIndex}
	}
	return c.PacketConn.WriteTo(b, by, dst)
}

// SetControlMessage asks for what ReadFrom tells.
func (c ipv6Conn) SetControlMessage(_ ipv4.ControlFlags, on bool) error {
	return c.PacketConn.SetControlMessage(ipv6.FlagDst|ipv6.FlagInterface, on)
}

func (c ipv6Conn) SetMulticastTTL(ttl int) error { return c.SetMulticastHopLimit(ttl) }

// ipv6Addrs returns the IPv6 addresses of interfaces, by index. Link-local ones are left out: they mean nothing to a peer
// that is told of them by another.
func ipv6Addrs(interfaces []net.Interface) map[int][]netip.Addr {
	addrs := make(map[int][]netip.Addr)
	for _, ifi := range interfaces {
		all, _ := ifi.Addrs() // an error means that the interface has gone since
		for _, a := range all {
			if p, err := netip.ParsePrefix(a.String()); err == nil && p.Addr().Is6() && !p.Addr().IsLinkLocalUnicast() {
				addrs[ifi.Index] = append(addrs[ifi.Index], p.Addr())
			}
		}
	}
	return addrs
}
