package quickio

import (
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
)

// maxUnsent limits the bytes that an Underlay keeps. At the limit, Write fails. Its owner stops
// writing as soon as any bytes are kept, so only the replies of TLS itself can add up to this.
const maxUnsent = 64 << 10

var errNotReading = errors.New("the remote side asks for TLS replies, but does not read them")

// Underlay is a TCP connection beneath TLS, which it gives the cheap reads and writes of this package.
//
// TLS cannot resume a partial write. So in non-blocking mode, Write accepts all bytes, and keeps those
// that the socket has no room for. They are sent before any later bytes. The mode also applies to the
// replies that TLS writes during a read, because TLS holds its write lock while it sends them.
//
// A new Underlay is in blocking mode.
type Underlay struct {
	net.Conn
	tcp *net.TCPConn
	in  io.Reader

	nonblocking atomic.Bool // changes only while mu is held

	mu     sync.Mutex // guards the fields below, and is held during a write
	quick  Writer
	unsent []byte
}

// NewUnderlay returns an Underlay that owns c.
func NewUnderlay(c *net.TCPConn) *Underlay {
	u := &Underlay{Conn: c, tcp: c, in: ReaderOf(c)}
	u.quick.Attach(c)
	return u
}

// Read waits for data in both modes. It is for one goroutine at a time.
func (u *Underlay) Read(b []byte) (int, error) { return u.in.Read(b) }

// Write writes b. In non-blocking mode, it leaves an error of the socket for Block to report.
func (u *Underlay) Write(b []byte) (int, error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	written := 0
	if len(u.unsent) == 0 {
		written = u.quick.Write(b)
	}
	rest := b[written:]
	switch {
	case len(rest) == 0:
		return written, nil
	case !u.nonblocking.Load():
		n, err := u.Conn.Write(rest)
		return written + n, err
	case len(u.unsent)+len(rest) > maxUnsent:
		return written, errNotReading
	}
	u.unsent = append(u.unsent, rest...)
	return len(b), nil
}

// Block sends the bytes that were kept, and starts blocking mode. After an error, the mode is unchanged.
func (u *Underlay) Block() error {
	u.mu.Lock()
	defer u.mu.Unlock()
	if len(u.unsent) > 0 {
		n, err := u.Conn.Write(u.unsent)
		u.unsent = slices.Delete(u.unsent, 0, n)
		if err != nil {
			return err
		}
	}
	u.nonblocking.Store(false)
	return nil
}

// Unblock waits for a write in progress, and starts non-blocking mode.
func (u *Underlay) Unblock() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.nonblocking.Store(true)
}

// Nonblocking reports the mode, and never waits.
func (u *Underlay) Nonblocking() bool { return u.nonblocking.Load() }

// Unsent returns the number of bytes that are kept until the next call of Block.
func (u *Underlay) Unsent() int {
	u.mu.Lock()
	defer u.mu.Unlock()
	return len(u.unsent)
}

// CloseWrite closes the sending half of the connection. Call it in blocking mode.
func (u *Underlay) CloseWrite() error { return u.tcp.CloseWrite() }
