package groupsocket

import (
	"net"
	"net/netip"
	"os"
	"syscall"
)

// Bind binds a socket with SO_REUSEADDR to the address of an IPv4 multicast group. It uses system calls because package
// net would bind to the wildcard address instead.
//
// The peers' default port is in Linux's ephemeral range. So a DNS query may hold the port briefly, or Docker's resolver may hold it
// for a container's lifetime. Such a socket is bound to one local address. It conflicts with the wildcard address, but not with
// the group's address.
func Bind(group netip.AddrPort) (net.PacketConn, error) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_DGRAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	file := os.NewFile(uintptr(fd), group.String())
	defer func() { _ = file.Close() }() // FilePacketConn duplicates the descriptor

	if err := syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1); err != nil {
		return nil, os.NewSyscallError("setsockopt", err)
	}
	if err := syscall.Bind(fd, &syscall.SockaddrInet4{Addr: group.Addr().As4(), Port: int(group.Port())}); err != nil {
		return nil, os.NewSyscallError("bind", err)
	}
	return net.FilePacketConn(file)
}
