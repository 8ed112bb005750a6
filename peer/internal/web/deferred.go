package web

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"slices"
	"sync"
	"time"
)

const (
	// maxDeferred limits the connections that are accepted, but not yet passed to the server. Each
	// costs a file descriptor and a goroutine. If all are silent, the oldest makes room. Otherwise
	// further ones wait in the listener's backlog. A burst of 2,000 calls fits, even if all connect
	// before the first one sends its request.
	maxDeferred = 2048
	// firstByteWithin is how long a new connection may stay silent before it is closed.
	firstByteWithin = 15 * time.Second
	// silentGrace is how long a connection may stay silent before it must make room. A caller on a
	// busy machine needs that time between its connect and its request.
	silentGrace = 500 * time.Millisecond
)

// DeferAccept returns a listener that passes a connection on only when its first byte has arrived,
// like TCP_DEFER_ACCEPT on Linux. A program that starts hundreds of calls opens all connections
// first, and on a busy machine it writes the requests seconds later. Until then, they neither count
// toward the server's limit nor are evicted as idle.
func DeferAccept(l net.Listener, log *slog.Logger) net.Listener {
	d := &deferring{Listener: l, log: log, ready: make(chan accepted), slots: make(chan struct{}, maxDeferred)}
	d.ctx, d.cancel = context.WithCancel(context.Background())
	d.workers.Go(d.acceptAll)
	return d
}

type deferring struct {
	net.Listener
	log     *slog.Logger
	ctx     context.Context // ctx ends when the listener is closed.
	cancel  context.CancelFunc
	ready   chan accepted
	slots   chan struct{} // slots has a token for each deferred connection.
	workers sync.WaitGroup

	mu     sync.Mutex
	silent []*silentConn // The oldest comes first.

	// Only acceptAll accesses these fields.
	evicted  uint64 // evicted counts the silent connections that have made room.
	warnedAt time.Time
}

// silentConn is a connection whose first byte has not arrived.
type silentConn struct {
	net.Conn
	acceptedAt time.Time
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
	d.hangUpSilent()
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
		d.takeSlot()
		silent := d.addSilent(c)
		d.workers.Go(func() {
			defer func() { <-d.slots }()
			started, err := awaitFirstByte(c)
			evicted := !d.removeSilent(silent)
			if err != nil || evicted || !d.pass(accepted{conn: started}) {
				hangUp(c)
			}
		})
	}
}

// takeSlot waits until there is room for another deferred connection.
func (d *deferring) takeSlot() {
	for {
		select {
		case d.slots <- struct{}{}:
			return
		default:
		}
		if d.evictSilent() {
			d.countEviction()
		}
		select {
		case d.slots <- struct{}{}:
			return
		case <-time.After(floodGrace):
		}
	}
}

func (d *deferring) addSilent(c net.Conn) *silentConn {
	d.mu.Lock()
	defer d.mu.Unlock()
	silent := &silentConn{Conn: c, acceptedAt: time.Now()}
	d.silent = append(d.silent, silent)
	if d.ctx.Err() != nil { // Close may have missed it.
		hangUp(c)
	}
	return silent
}

func (d *deferring) hangUpSilent() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, c := range d.silent {
		hangUp(c.Conn)
	}
}

// removeSilent returns false if c has been evicted.
func (d *deferring) removeSilent(c *silentConn) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	i := slices.Index(d.silent, c)
	if i >= 0 {
		d.silent = slices.Delete(d.silent, i, i+1)
	}
	return i >= 0
}

// evictSilent closes the oldest silent connection if it is overdue, and reports whether it did.
// It closes none while a request waits for the server, since a new one could not overtake that.
func (d *deferring) evictSilent() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.silent) < maxDeferred || time.Since(d.silent[0].acceptedAt) < silentGrace {
		return false
	}
	hangUp(d.silent[0].Conn)
	d.silent = slices.Delete(d.silent, 0, 1)
	return true
}

func (d *deferring) countEviction() {
	d.evicted++
	if time.Since(d.warnedAt) < warnEvery {
		return
	}
	d.warnedAt = time.Now()
	d.log.Warn("too many connections to the API have sent nothing, so the oldest are closed: open a connection only to send a request",
		"limit", maxDeferred, "evicted", d.evicted)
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

func awaitFirstByte(c net.Conn) (net.Conn, error) {
	if _, secure := c.(*tls.Conn); secure {
		return c, nil // net/http needs this type for the handshake.
	}
	timeout := time.AfterFunc(firstByteWithin, func() { hangUp(c) })
	defer timeout.Stop()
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

// NetConn returns the underlying connection, as the method of tls.Conn does.
func (c *startedConn) NetConn() net.Conn { return c.Conn }

// CloseWrite lets net/http finish an error response while the client is still sending.
func (c *startedConn) CloseWrite() error {
	if half, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return errors.ErrUnsupported
}
