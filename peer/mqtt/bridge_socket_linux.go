package mqtt

import (
	"cmp"
	"syscall"

	"golang.org/x/sys/unix"
)

// limitSilence ends a connection whose bytes the other machine has not acknowledged for bridgeKeepAlive (RFC 5482). PINGREQ cannot
// tell a dead line from a slow one while it waits behind a large message.
func limitSilence(_, _ string, c syscall.RawConn) error {
	var err error
	closed := c.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(bridgeKeepAlive.Milliseconds()))
	})
	return cmp.Or(closed, err)
}
