package web

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"sync"
	"time"
)

const (
	// maxDeferred limits the connections that are accepted, but not yet passed to the server. Each
	// costs a file descriptor and a goroutine. Further ones wait in the listener's backlog.
	maxDeferred = 1024
	// firstByteWithin is how long a new connection may stay silent before it is closed.
	firstByteWithin = 15 * time.Second
)

// DeferAccept returns a listener that passes a connection on only when its first byte has arrived,
// like TCP_DEFER_ACCEPT on Linux. A program that starts hundreds of calls opens all connections
// first, and on a busy machine it writes the requests seconds later. Until then, they neither count
// toward the server's limit nor are evicted as idle.
func DeferAccept(l net.Listener) net.Listener {
	d := &deferring{Listener: l, ready: make(chan accepted), slots: make(chan struct{}, maxDeferred)}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.workers.Go(d.acceptAll)
	return d
}

type deferring struct {
	net.Listener
	ctx     context.Context // ctx ends when the listener is closed.
	cancel  context.CancelFunc
	ready   chan accepted
	slots   chan struct{} // slots has a token for each deferred connection.
	workers sync.WaitGroup
}

// accepted is a result of Accept.
type accepted struct {
	conn net.Conn
	err  error
}

func (d *deferring) Accept() (net.Conn, error) {
	select {
	case next := <-d.ready:
		return next.conn, next.err
	case <-d.ctx.Done():
		return nil, net.ErrClosed
	}
}

func (d *deferring) Close() error {
	d.cancel()
	err := d.Listener.Close()
	d.workers.Wait()
	return err
}

func (d *deferring) acceptAll() {
	for d.ctx.Err() == nil {
		c, err := d.Listener.Accept()
		if err != nil {
			d.pass(accepted{err: err}) // The server decides whether to try again, and when.
			continue
		}
		d.slots <- struct{}{}
		d.workers.Go(func() {
			defer func() { <-d.slots }()
			started, err := d.awaitFirstByte(c)
			if err != nil || !d.pass(accepted{conn: started}) {
				hangUp(c)
			}
		})
	}
}

// pass hands a result to Accept. It returns false if the listener is closed first.
func (d *deferring) pass(next accepted) bool {
	select {
	case d.ready <- next:
		return true
	case <-d.ctx.Done():
		return false
	}
}

func (d *deferring) awaitFirstByte(c net.Conn) (net.Conn, error) {
	if _, secure := c.(*tls.Conn); secure {
		return c, nil // net/http needs this type for the handshake.
	}
	ctx, cancel := context.WithTimeout(d.ctx, firstByteWithin)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { hangUp(c) })
	defer stop()
	first := make([]byte, 1)
	_, err := io.ReadFull(c, first)
	return &startedConn{Conn: c, unread: first}, err
}

// startedConn is a connection whose first byte has already been read.
type startedConn struct {
	net.Conn
	unread []byte
}

func (c *startedConn) Read(p []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(p)
	}
	n := copy(p, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

// CloseWrite lets net/http finish an error response while the client is still sending.
func (c *startedConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
