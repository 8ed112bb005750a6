// Package lookup resolves host names: by the hosts file and DNS, and then NAME.local by multicast DNS.
// A program without cgo cannot use the system's own support for those names.
package lookup

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"
)

// headStart is how long DNS may take before multicast DNS is asked too. A LAN's name server answers
// in milliseconds, but one that is down would hold each lookup for ten seconds.
const headStart = time.Second

// Host returns the addresses of a host. Multicast DNS uses the named interfaces, or all suitable ones
// if none is named.
func Host(ctx context.Context, host string, interfaces []string) ([]netip.Addr, error) {
	found := systemResolver(interfaces).resolve(ctx, host)
	return found.addrs, found.err
}

// DialFunc opens a connection, as net.Dialer.DialContext does.
type DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error)

// Dialer returns a function that dials as dial does, and also reaches a host that only multicast DNS knows.
func Dialer(dial DialFunc) DialFunc { return systemResolver(nil).dialer(dial) }

// IsMulticastName reports whether host has the form NAME.local. A longer name, such as those of
// Kubernetes, belongs to DNS alone.
func IsMulticastName(host string) bool {
	name, domain, _ := strings.Cut(strings.TrimSuffix(host, "."), ".")
	return name != "" && strings.EqualFold(domain, "local")
}

type source func(ctx context.Context, host string) ([]netip.Addr, error)

type resolver struct {
	system    source // system asks the hosts file and DNS.
	multicast source
}

func systemResolver(interfaces []string) resolver {
	return resolver{
		system: func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		},
		multicast: func(ctx context.Context, host string) ([]netip.Addr, error) {
			return askMulticast(ctx, host, interfaces)
		},
	}
}

type answer struct {
	addrs       []netip.Addr
	byMulticast bool
	err         error
}

func (r resolver) resolve(ctx context.Context, host string) answer {
	if !IsMulticastName(host) {
		addrs, err := r.system(ctx, host)
		return answer{addrs: addrs, err: err}
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	fromSystem := make(chan answer, 1)
	go func() {
		addrs, err := r.system(ctx, host)
		fromSystem <- answer{addrs: addrs, err: err}
	}()
	select {
	case early := <-fromSystem:
		if early.err == nil {
			return early
		}
		fromSystem <- early
	case <-time.After(headStart):
	}
	addrs, err := r.multicast(ctx, host)
	if err == nil {
		return answer{addrs: addrs, byMulticast: true}
	}
	late := <-fromSystem
	if late.err != nil {
		late.err = fmt.Errorf("%w, and %w", late.err, err)
	}
	return late
}

func (r resolver) dialer(dial DialFunc) DialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		host, port, err := net.SplitHostPort(addr)
		if err != nil || !IsMulticastName(host) {
			return dial(ctx, network, addr)
		}
		found := r.resolve(ctx, host)
		if found.err != nil {
			return nil, &net.OpError{Op: "dial", Net: network, Err: found.err}
		}
		if found.byMulticast { // Otherwise dial resolves the name itself, and tries all its addresses.
			addr = net.JoinHostPort(found.addrs[0].String(), port)
		}
		return dial(ctx, network, addr)
	}
}
