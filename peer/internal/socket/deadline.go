package socket

import (
	"net"
	"time"
)

// SetDeadline ends a call of Accept without closing the socket, as that of a TCP listener does.
func (l *listener) SetDeadline(t time.Time) error {
	return l.Listener.(*net.UnixListener).SetDeadline(t)
}
