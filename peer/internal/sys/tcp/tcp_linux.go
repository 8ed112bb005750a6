package tcp

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// rtoMaxMS is the option TCP_RTO_MAX_MS of Linux 6.15.
const rtoMaxMS = 44

func limitUnsent(c *net.TCPConn, bytes int) { setOption(c, unix.TCP_NOTSENT_LOWAT, bytes) }

// LimitBackoff limits the time between two retransmissions, and between two probes of a zero
// window. Before Linux 6.15, that time grows to two minutes.
func LimitBackoff(c *net.TCPConn, limit time.Duration) {
	setOption(c, rtoMaxMS, int(limit.Milliseconds()))
}

// Silence returns how long the remote host has sent nothing, and whether it has failed to
// acknowledge something in that time. A host whose program merely does not read answers each probe.
// For multipath TCP, the result describes the first subflow.
func Silence(c *net.TCPConn) (silent time.Duration, unanswered bool) {
	info := infoOf(c)
	if info == nil {
		return 0, false
	}
	silentMS := min(info.Last_ack_recv, info.Last_data_recv)
	dataUnanswered := info.Unacked > 0 && info.Last_data_sent < silentMS
	probesUnanswered := info.Probes > 1 // A single probe may be lost, and the next one be minutes away.
	return time.Duration(silentMS) * time.Millisecond, dataUnanswered || probesUnanswered
}

// Acknowledged returns how many bytes the remote host has acknowledged, or 0 if that is unknown.
func Acknowledged(c *net.TCPConn) uint64 {
	if info := infoOf(c); info != nil {
		return info.Bytes_acked
	}
	return 0
}

// SinceData returns how long ago the kernel last received data, whether or not that was read.
func SinceData(c net.Conn) (silent time.Duration, known bool) {
	if info := infoOf(Of(c)); info != nil {
		return time.Duration(info.Last_data_recv) * time.Millisecond, true
	}
	return 0, false
}

// infoOf returns nil if c is nil or closed.
func infoOf(c *net.TCPConn) (info *unix.TCPInfo) {
	if c == nil {
		return nil
	}
	control(c, func(fd int) {
		if got, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			info = got
		}
	})
	return info
}

func setOption(c *net.TCPConn, option, value int) {
	control(c, func(fd int) {
		_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, option, value) // An older kernel lacks the option.
	})
}

// control calls do with the socket of c, unless c is closed.
func control(c *net.TCPConn, do func(fd int)) {
	if raw, err := c.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { do(int(fd)) })
	}
}
