package socket

import (
	"net"
	"time"
)

// SetDeadline sets a deadline for Accept, as on a TCP listener. The socket stays open when the deadline passes.
func (l *listener) SetDeadline(t time.Time) error {
	return l.Listener.(*net.UnixListener).SetDeadline(t)
}
