//go:build !linux

package groupsocket

import (
	"errors"
	"net"
	"net/netip"
)

// Bind always fails on this system.
func Bind(netip.AddrPort) (net.PacketConn, error) { return nil, errors.ErrUnsupported }
