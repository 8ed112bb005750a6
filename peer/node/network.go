package node

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"

	"hearsay/internal/discovery"
	"hearsay/peer/node/internal/transport"
)

// Network is what a node needs of the world. The real one is TCP and UDP; tests bring one in memory.
// Its methods may be called at the same time from several goroutines.
type Network interface {
	// Listen opens the listener for links. It obeys the port rule of Config.Listen.
	Listen(addr string) (net.Listener, error)
	// Dial opens a connection within the context's time.
	Dial(ctx context.Context, addr netip.AddrPort) (net.Conn, error)
	// Multicast joins the group. A nil Multicast and no error mean that there is none.
	Multicast(cfg Config) (Multicast, error)
	// Resolve returns the addresses that the join list stands for, as far as they can be had; the error
	// names what cannot.
	Resolve(ctx context.Context, join []string) ([]netip.AddrPort, error)
}

// Multicast carries announcements.
type Multicast interface {
	Send(data []byte) error
	SendTo(data []byte, to netip.AddrPort) error
	Receive() <-chan discovery.Datagram
	// Changes tells that those who can be reached are others than before.
	Changes() <-chan struct{}
	Close() error
}

// SystemNetwork is TCP and UDP of this machine, for a Network that adds something to them.
func SystemNetwork() Network { return realNetwork{} }

// realNetwork is TCP and UDP of this machine.
type realNetwork struct{ transport.System }

func (realNetwork) Multicast(cfg Config) (Multicast, error) {
	listener, _ := netip.ParseAddrPort(cfg.Listen) // without a host, there is no one source
	m, err := discovery.Open(discovery.Config{Group: cfg.Group, Interfaces: cfg.Interfaces, Source: listener.Addr(), Log: cfg.Log})
	if err != nil {
		return nil, err
	}
	return m, nil
}

// PortTaken reports whether listening failed for its port alone, so that another port may do.
func PortTaken(err error) bool { return transport.PortTaken(err) }

// openSockets opens the listener and the multicast group. It names a node that has no name.
func openSockets(cfg *Config) (transport.Sockets, error) {
	network := cfg.Network
	if network == nil {
		network = realNetwork{transport.System{Interfaces: cfg.Interfaces}}
	}
	listener, err := network.Listen(cfg.Listen)
	if err != nil {
		return transport.Sockets{}, &ConfigError{"Listen", err}
	}
	sockets := transport.Sockets{Network: network, Listener: listener}
	if sockets.Addr, err = netip.ParseAddrPort(listener.Addr().String()); err != nil {
		listener.Close()
		return transport.Sockets{}, fmt.Errorf("listener's address: %w", err)
	}
	if cfg.Name == "" {
		host, _ := os.Hostname()
		cfg.Name = NameAt(host, sockets.Addr)
	}
	if cfg.NoMulticast {
		return sockets, nil
	}
	opened := *cfg
	if transport.BoundHost(cfg.Listen, sockets.Addr).IsValid() {
		opened.Listen = sockets.Addr.String() // its host may have been a name
	}
	if sockets.Group, err = network.Multicast(opened); err != nil {
		listener.Close()
		return transport.Sockets{}, multicastError(err)
	}
	return sockets, nil
}

// multicastError tells a missing interface from a group that cannot be.
func multicastError(err error) error {
	if _, ok := errors.AsType[*discovery.InterfaceError](err); ok {
		return &ConfigError{"Interfaces", err}
	}
	return &ConfigError{"Group", err}
}
