package transport

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/discovery"
)

// System implements Network with the operating system's TCP and DNS.
type System struct {
	Interfaces []string // Interfaces are those on which it asks for NAME.local, as in Config.
}

// silentAfter is the value of TCP_USER_TIMEOUT: the kernel ends a connection if sent data stays unacknowledged for this long.
// The protocol's own pings normally detect a dead link first. This timeout still works if an event loop is stuck.
const silentAfter = 20 * time.Second

// Listen opens a listener for links. Port 0 takes the first free one from wire.MinPort up.
func (System) Listen(addr string) (net.Listener, error) {
	host, portText, err := net.SplitHostPort(addr)
	if err != nil {
		return nil, fmt.Errorf("%q is not an address such as :49153 or 192.168.1.5:0: %w", addr, err)
	}
	port, err := strconv.Atoi(portText)
	if err != nil || port < 0 || port > 65535 || port != 0 && port < wire.MinPort {
		return nil, fmt.Errorf("%q: the port must be 0 (the first free one) or %d to 65535", addr, wire.MinPort)
	}
	lc := net.ListenConfig{KeepAlive: -1, Control: controlListen}
	if port != 0 {
		l, err := lc.Listen(context.Background(), "tcp", addr)
		if err != nil {
			return nil, fmt.Errorf("%s is taken or not an address of this machine; choose another, or port 0: %w", addr, err)
		}
		return l, nil
	}
	for port := wire.MinPort; port <= 65535; port++ {
		l, err := lc.Listen(context.Background(), "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if err == nil {
			return l, nil
		}
		if !PortTaken(err) {
			return nil, fmt.Errorf("%s: %w", addr, err)
		}
	}
	return nil, fmt.Errorf("%s: every port from %d to 65535 is taken", addr, wire.MinPort)
}

// Dial opens a TCP connection. The context sets the timeout.
func (System) Dial(ctx context.Context, addr netip.AddrPort) (net.Conn, error) {
	d := net.Dialer{KeepAlive: -1, Control: controlConn, LocalAddr: sourceFor(ctx, addr.Addr())}
	return d.DialContext(ctx, "tcp", addr.String())
}

// Resolve returns the addresses of a join list. If some names fail to resolve, it still returns the addresses of the others.
func (s System) Resolve(ctx context.Context, join []string) ([]netip.AddrPort, error) {
	targets, err := discovery.ParseJoin(join)
	if err != nil {
		return nil, err
	}
	r := discovery.Resolver{Timeout: resolveSlowlyFor, Interfaces: s.Interfaces}
	return r.Resolve(ctx, targets)
}
