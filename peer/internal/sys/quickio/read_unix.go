//go:build unix

package quickio

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
)

// socketReader reads a plain TCP connection with readSocket.
type socketReader struct {
	socket  syscall.RawConn
	attempt func(fd uintptr) bool // made once, so that a read allocates nothing
	buf     []byte
	n       int
	err     error
}

// ReaderOf returns the cheapest way to read c.
func ReaderOf(c net.Conn) io.Reader {
	tcp, ok := c.(*net.TCPConn)
	if !ok {
		return c
	}
	socket, err := tcp.SyscallConn()
	if err != nil {
		return c
	}
	r := &socketReader{socket: socket}
	r.attempt = r.readOnce
	return r
}

// readOnce reads from the socket. It returns false if no data is available yet.
func (r *socketReader) readOnce(fd uintptr) bool {
	for {
		r.n, r.err = readSocket(fd, r.buf)
		if !errors.Is(r.err, syscall.EINTR) {
			return !errors.Is(r.err, syscall.EAGAIN)
		}
	}
}

func (r *socketReader) Read(b []byte) (int, error) {
	r.buf = b
	err := r.socket.Read(r.attempt)
	r.buf = nil
	switch {
	case err != nil:
		return 0, err
	case r.err != nil:
		return 0, os.NewSyscallError("read", r.err)
	case r.n == 0 && len(b) > 0:
		return 0, io.EOF
	}
	return r.n, nil
}
