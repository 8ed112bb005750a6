package bridge

import (
	"cmp"
	"syscall"

	"golang.org/x/sys/unix"
)

// limitSilence makes the kernel close a connection whose data stays unacknowledged for bridgeKeepAlive (RFC 5482). PINGREQ is not
// enough: while it is queued behind a large message, it cannot distinguish a dead link from a slow one.
func limitSilence(_, _ string, c syscall.RawConn) error {
	var err error
	closed := c.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(bridgeKeepAlive.Milliseconds()))
	})
	return cmp.Or(closed, err)
}
