//go:build unix

package quickio

import (
	"net"
	"syscall"
)

// Writer writes to a socket without waiting. The zero value writes nothing.
type Writer struct {
	socket  syscall.RawConn
	attempt func(fd uintptr) bool // made once, so that a write allocates nothing
	data    []byte
	written int
}

// Attach makes w write to c, if c is a plain TCP connection.
func (w *Writer) Attach(c net.Conn) {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return
	}
	socket, err := tcp.SyscallConn()
	if err != nil {
		return
	}
	w.socket = socket
	w.attempt = func(fd uintptr) bool {
		n, _ := writeSocket(fd, w.data) // after an error, the caller's ordinary write fails too and reports it
		w.written = max(n, 0)
		return true
	}
}

// Write writes as much of b as the kernel accepts without blocking, and returns the number of bytes written.
func (w *Writer) Write(b []byte) int {
	if w.socket == nil {
		return 0
	}
	w.data = b
	w.written = 0
	_ = w.socket.Write(w.attempt) // after an error, the caller's ordinary write fails too and reports it
	w.data = nil
	return w.written
}
