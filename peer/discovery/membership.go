package discovery

import (
	"errors"
	"net"
	"runtime"
	"syscall"
)

// Linux lets one socket join on MaxInterfaces interfaces. But it hands the shared socket the datagrams of every group that any
// socket has joined. So each further membership gets a socket of its own, which does nothing else.

// join joins, if need be after leaving: a membership may have outlived its interface.
func (m *Multicast) join(ifi net.Interface) error {
	err := m.shared.JoinGroup(&ifi, m.groupAddr())
	if err != nil {
		m.leave(ifi)
		err = m.shared.JoinGroup(&ifi, m.groupAddr())
	}
	if runtime.GOOS == "linux" && errors.Is(err, syscall.ENOBUFS) {
		return m.joinApart(ifi)
	}
	return err
}

// joinApart joins with a socket of its own.
func (m *Multicast) joinApart(ifi net.Interface) error {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		conn, err = net.ListenUDP("udp4", nil) // loopback is down
	}
	if err != nil {
		return err
	}
	holder := newPacketConn(conn, false)
	if err := holder.JoinGroup(&ifi, m.groupAddr()); err != nil {
		return errors.Join(err, holder.Close())
	}
	m.watcher.holders[ifi.Index] = holder
	return nil
}

// leave leaves. That fails on some systems when the interface is gone, and is needed on Linux, where
// its membership counts against the socket's limit until it is left by its old index.
func (m *Multicast) leave(ifi net.Interface) {
	if holder := m.watcher.holders[ifi.Index]; holder != nil {
		delete(m.watcher.holders, ifi.Index)
		_ = holder.Close()
		return
	}
	_ = m.shared.LeaveGroup(&ifi, m.groupAddr())
}
