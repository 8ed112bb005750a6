package api

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/internal/discovery/lookup"
)

// stickyFor is how long a client tries the address of its last connection, before it tries all addresses of the name.
// It allows for one lost SYN.
const stickyFor = 2 * time.Second

type dialFunc = func(ctx context.Context, network, addr string) (net.Conn, error)

// stickyDialer keeps a client's connections at one peer, if a name has the addresses of several. A reader acknowledges
// messages on a second connection, and only the peer that serves its stream accepts that. But a name server, such as
// that of a Swarm, may shuffle the addresses in each answer.
type stickyDialer struct {
	dial   dialFunc
	lookup func(ctx context.Context, network, host string) ([]netip.Addr, error)
	last   atomic.Pointer[netip.AddrPort] // the remote address of the last connection that was dialed by name
}

func newStickyDialer(dial dialFunc) *stickyDialer {
	if dial == nil { // A program has changed the default transport.
		dial = new(net.Dialer).DialContext
	}
	return &stickyDialer{dial: lookup.Dialer(dial), lookup: net.DefaultResolver.LookupNetIP}
}

func (d *stickyDialer) dialContext(ctx context.Context, network, addr string) (net.Conn, error) {
	if last := d.last.Load(); last != nil && d.isOneOfSeveral(ctx, *last, addr) {
		brief, cancel := context.WithTimeout(ctx, stickyFor)
		defer cancel()
		if conn, err := d.dial(brief, network, last.String()); err == nil {
			return conn, nil
		}
	}
	conn, err := d.dial(ctx, network, addr)
	if err != nil {
		return nil, err
	}
	if remote, err := netip.ParseAddrPort(conn.RemoteAddr().String()); err == nil {
		d.last.Store(&remote)
	}
	return conn, nil
}

// isOneOfSeveral reports whether the host of addr has several addresses, and remote is still among them.
// An address that the name has lost may belong to another program by now.
func (d *stickyDialer) isOneOfSeveral(ctx context.Context, remote netip.AddrPort, addr string) bool {
	host, _, _ := net.SplitHostPort(addr)
	listed, _ := d.lookup(ctx, "ip", host) // The dial by name reports a wrong address or a failed lookup.
	return len(listed) > 1 && slices.ContainsFunc(listed, func(a netip.Addr) bool { return a.Unmap() == remote.Addr() })
}
