package discovery

import (
	"net"
	"net/netip"
	"os"
	"syscall"
)

// bindGroup binds a shared socket to an IPv4 group's own address, which package net would replace by all addresses.
//
// The default port is among those that Linux hands out at random. So a DNS query may hold it for a moment, or Docker's resolver
// for a container's whole life. Such a socket has one local address, and does not conflict with the group's.
func bindGroup(group netip.AddrPort) (net.PacketConn, error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	file := os.NewFile(uintptr(fd), group.String())
	defer func() { _ = file.Close() }() // the connection has its own descriptor

	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return nil, os.NewSyscallError("setsockopt", err)
	}
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: group.Addr().As4(), Port: int(group.Port())}); err != nil {
		return nil, os.NewSyscallError("bind", err)
	}
	return net.FilePacketConn(file)
}
