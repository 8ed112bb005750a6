package discovery

import (
	"errors"
	"net"
	"runtime"
	"syscall"
)

// Linux lets one socket join a multicast group on at most MaxInterfaces interfaces. However, our
// receiving socket (m.shared) also gets the datagrams of groups that other sockets have joined. So
// for each interface beyond the limit we open an extra socket, which joins the group and is never
// read.

// join joins the multicast group on ifi. If that fails, it leaves the group and tries again, because a stale membership can
// remain after an interface is removed.
func (m *Multicast) join(ifi net.Interface) error {
	err := m.shared.JoinGroup(&ifi, m.groupAddr())
	if err != nil {
		m.leave(ifi)
		err = m.shared.JoinGroup(&ifi, m.groupAddr())
	}
	if runtime.GOOS == "linux" && errors.Is(err, syscall.ENOBUFS) {
		return m.joinWithOwnSocket(ifi)
	}
	return err
}

// joinWithOwnSocket joins the multicast group on ifi with a dedicated socket.
func (m *Multicast) joinWithOwnSocket(ifi net.Interface) error {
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

// leave leaves the multicast group on ifi, and ignores errors. On some systems, leaving fails if the interface no longer
// exists. Linux needs the call even then: the membership counts against the socket's limit until it is left by the old
// interface index.
func (m *Multicast) leave(ifi net.Interface) {
	if holder := m.watcher.holders[ifi.Index]; holder != nil {
		delete(m.watcher.holders, ifi.Index)
		_ = holder.Close()
		return
	}
	_ = m.shared.LeaveGroup(&ifi, m.groupAddr())
}
