package transport

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// dialFor is the dial timeout. On a LAN an answer takes a millisecond. A lost SYN is retransmitted after one second (RFC
	// 6298 section 2), so two seconds allow one retry.
	dialFor = 2 * time.Second
	// maxConns limits the number of connections of any kind, including handshakes.
	// It is more than the maximum number of links plus the maximum number of pending handshakes.
	// At the limit, a new connection is closed immediately and counted as busy.
	maxConns = 1024
)

// dial opens a connection on a new goroutine. The overlay limits the number of concurrent dials.
func (l *Links) dial(id wire.Conn, addr netip.AddrPort) {
	ctx, cancel := context.WithTimeout(l.dials, dialFor)
	l.dialling[id] = cancel
	l.shell.Go(func() {
		defer cancel()
		var c net.Conn
		err := l.cfg.Perimeter.Check(addr.Addr())
		if err == nil {
			c, err = l.sockets.Network.Dial(ctx, addr)
		}
		told := l.shell.Call(context.Background(), func(now time.Time) {
			if l.dialling[id] == nil {
				if err == nil {
					_ = c.Close()
				}
				return // the core has cancelled this dial
			}
			delete(l.dialling, id)
			// The perimeter may have narrowed during the dial.
			if why := l.cfg.Perimeter.Check(addr.Addr()); why != nil {
				if err == nil {
					_ = c.Close()
				}
				l.refuseDial(now, id, why)
				return
			}
			if err != nil {
				l.shell.Log.Debug("dial failed", "addr", addr.String(), "err", err)
				if errno, ok := errors.AsType[syscall.Errno](err); ok {
					l.observer.ConnFailed(id, errno)
				}
				l.shell.Mesh.Closed(now, id, dialReason(err))
				return
			}
			l.adopt(id, c, l.cfg.Keys.Client)
			l.shell.Mesh.Opened(now, id, remoteOf(c))
		})
		if told != nil && err == nil {
			_ = c.Close()
		}
	})
}

// dialReason distinguishes a refused connection (no peer listens) from an unreachable host.
func dialReason(err error) wire.Reason {
	if connectionRefused(err) {
		return wire.ReasonRefused
	}
	return wire.ReasonUnreached
}

// adopt registers a new connection, and starts its reader and writer goroutines.
// In a mesh with a key, secure puts TLS on the connection.
func (l *Links) adopt(id wire.Conn, nc net.Conn, secure func(net.Conn) net.Conn) {
	var c *conn
	if l.cfg.Keys == nil {
		c = newConn(id, nc)
	} else {
		c = newKeyedConn(id, nc, secure)
	}
	l.conns[id] = c
	l.openConns++
	l.shell.Go(func() { c.read(l.quickTurn, l.cfg.Brake, l.inbox, l.shell.Clock, l.shell.Done()) })
	l.shell.Go(func() { c.write(l.drained) })
}

// accept accepts connections until the listener is closed. It runs on its own goroutine, and passes each connection to the
// core through the event loop.
func (l *Links) accept() {
	pause := time.Millisecond
	for {
		nc, err := l.sockets.Listener.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) {
				return
			}
			// The process is most likely out of file descriptors. Retry, because other connections may close.
			l.shell.Tell(func(time.Time) { l.shell.Warn("no connection can be accepted; will keep trying", "err", err) })
			select {
			case <-time.After(pause):
				pause = min(2*pause, time.Second)
				continue
			case <-l.shell.Done():
				return
			}
		}
		pause = time.Millisecond
		told := l.shell.Call(context.Background(), func(now time.Time) {
			if l.openConns >= maxConns {
				l.closed[wire.ReasonBusy]++
				_ = nc.Close()
				return
			}
			remote := remoteOf(nc)
			id := l.shell.Mesh.Accepted(now, remote)
			l.adopt(id, nc, l.cfg.Keys.Server)
			l.conns[id].gate, _ = nc.(gate)
			l.conns[id].outside = l.cfg.Perimeter.Check(remote.Addr())
		})
		if told != nil {
			_ = nc.Close()
		}
	}
}
