package keys

import (
	"bufio"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"hearsay/internal/core/wire"
)

// handshakeFor is how long the TLS handshake may take. On a LAN it takes a few milliseconds.
const handshakeFor = 2 * time.Second

// Conn is a connection to another member. The first Read or Write does the handshake. The error is a *wire.Error with
// wire.ReasonKey if the far side is not a member.
type Conn struct {
	*tls.Conn
	socket *socket
	ring   *Ring
	dialed bool

	once    sync.Once
	done    chan struct{} // closed after the handshake
	failed  error         // how it failed; like chain, set before done is closed
	chain   []*x509.Certificate
	records *bufio.Writer // of the one goroutine that writes
}

// Client puts TLS on a connection that we dialled. Of an open mesh it returns the connection itself.
func (r *Ring) Client(c net.Conn) net.Conn {
	if r == nil {
		return c
	}
	return r.secure(c, true)
}

// Server puts TLS on a connection that we accepted. Of an open mesh it returns the connection itself.
func (r *Ring) Server(c net.Conn) net.Conn {
	if r == nil {
		return c
	}
	return r.secure(c, false)
}

func (r *Ring) newConn(c net.Conn, dialed bool) net.Conn {
	s, side := &socket{Conn: c}, tls.Server
	if dialed {
		side = tls.Client
	}
	return &Conn{Conn: side(s, r.config), socket: s, ring: r, dialed: dialed, done: make(chan struct{})}
}

// Proves reports whether the far side has proved the ID. It is for after the first Read; every ID is good on a
// connection of an open mesh, which has no proofs.
func Proves(c net.Conn, id wire.ID) bool {
	k, keyed := c.(*Conn)
	if !keyed {
		return true
	}
	proved, err := k.member()
	return err == nil && proved == id
}

// Expired reports whether the keys that vouched for the far side have been removed from the key file since.
func Expired(c net.Conn) bool {
	k, keyed := c.(*Conn)
	if !keyed || !closed(k.done) || k.failed != nil {
		return false
	}
	_, err := k.member()
	return err != nil
}

// member judges the far side by the keys that are there now.
func (c *Conn) member() (wire.ID, error) {
	<-c.done
	return c.ring.Member(c.chain)
}

// Read reads what the far side has said, once it has proved to be a member.
func (c *Conn) Read(p []byte) (int, error) {
	if err := c.handshake(); err != nil {
		return 0, err
	}
	c.socket.timed.reads = c.socket.timed.reads[:0]
	n, err := c.Conn.Read(p)
	for err == nil && n < len(p) && c.socket.ready() {
		var more int
		more, err = c.Conn.Read(p[n:])
		n += more
	}
	return n, err
}

func (c *Conn) handshake() error {
	c.once.Do(func() {
		defer close(c.done)
		timer := time.AfterFunc(handshakeFor, func() { c.socket.Close() })
		err := c.Handshake()
		if timer.Stop() || err == nil {
			c.failed = c.explain(err)
		} else {
			c.failed = os.ErrDeadlineExceeded
		}
		if c.failed == nil {
			c.chain = c.ConnectionState().PeerCertificates
			c.socket.timed.from = c.socket.Conn
			c.socket.in = bufio.NewReaderSize(&c.socket.timed, socketBuffer)
		}
	})
	return c.failed
}

// explain tells a far side that is no member from a connection that broke.
func (c *Conn) explain(err error) error {
	var network net.Error
	_, judged := errors.AsType[*wire.Error](err)
	header, open := errors.AsType[tls.RecordHeaderError](err)
	alert, alerted := errors.AsType[*net.OpError](err)
	switch {
	case err == nil || judged:
		return err
	case open:
		if header.Conn != nil && !c.dialed { // it is told in the clear, since it understands nothing else
			header.Conn.SetWriteDeadline(time.Now().Add(handshakeFor))
			header.Conn.Write(wire.AppendClose(nil, wire.Close{Reason: wire.ReasonKey}))
		}
		if first := string(header.RecordHeader[:]); first == "HELLO" || first == "CLOSE" {
			return ErrOtherKey
		}
		return stranger("it does not speak TLS: it is not a peer")
	case alerted && alert.Op == "remote error":
		return ErrOtherKey
	case errors.As(err, &network) || errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return err
	}
	return stranger("it has not proved that it is a member: %v", err)
}

// Write writes p. An acceptor that has not heard from the far side yet has nothing to tell but that it hangs up: then
// the connection is closed, since nobody could read it.
func (c *Conn) Write(p []byte) (int, error) {
	if err := c.beforeWrite(); err != nil {
		return 0, err
	}
	return c.Conn.Write(p)
}

func (c *Conn) beforeWrite() error {
	if !c.dialed && !closed(c.done) {
		c.socket.Close()
		return net.ErrClosed
	}
	return c.handshake()
}

// WriteAll writes several slices. On a keyed connection it uses few TLS records and few system calls.
func WriteAll(to net.Conn, slices net.Buffers) error {
	c, keyed := to.(interface{ writeAll(net.Buffers) error })
	switch {
	case len(slices) == 1 && (!keyed || len(slices[0]) <= recordLen):
		_, err := to.Write(slices[0])
		return err
	case keyed:
		return c.writeAll(slices)
	}
	_, err := slices.WriteTo(to)
	return err
}

func (c *Conn) writeAll(slices net.Buffers) error {
	if err := c.beforeWrite(); err != nil {
		return err
	}
	if c.records == nil {
		c.records = bufio.NewWriterSize(c.Conn, recordLen)
	}
	c.socket.hold()
	if _, err := slices.WriteTo(c.records); err != nil {
		return err
	}
	if err := c.records.Flush(); err != nil {
		return err
	}
	return c.socket.release()
}

// CloseWrite ends our half, after what was written.
func (c *Conn) CloseWrite() error {
	if err := c.Conn.CloseWrite(); err != nil {
		return err
	}
	if half, ok := c.socket.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return nil
}

// Close closes the socket at once. (That of tls.Conn may wait five seconds to say goodbye.)
func (c *Conn) Close() error { return c.socket.Close() }

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
