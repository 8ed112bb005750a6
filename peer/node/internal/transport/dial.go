package transport

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"syscall"
	"time"

	"hearsay/peer/wire"
)

const (
	// dialFor is how long a dial may take. On a LAN an answer takes a millisecond; a lost SYN is sent
	// again after one second (RFC 6298 section 2), so that twice that gives it a second chance.
	dialFor = 2 * time.Second
	// maxConns bounds connections of any kind, handshakes included: more than every slot that a peer
	// can offer and every handshake that the overlay lets wait. At the limit a new one is closed at
	// once, and counted as busy.
	maxConns = 1024
)

// dial opens a connection on a goroutine of its own; the overlay bounds how many.
func (l *Links) dial(id wire.Conn, addr netip.AddrPort) {
	ctx, cancel := context.WithTimeout(l.dials, dialFor)
	l.dialling[id] = cancel
	l.shell.Go(func() {
		defer cancel()
		c, err := l.sockets.Network.Dial(ctx, addr)
		told := l.shell.Call(context.Background(), func(now time.Time) {
			if l.dialling[id] == nil {
				if err == nil {
					_ = c.Close()
				}
				return // the core has given it up
			}
			delete(l.dialling, id)
			if err != nil {
				l.shell.Log.Debug("dial failed", "addr", addr.String(), "err", err)
				if errno, ok := errors.AsType[syscall.Errno](err); ok {
					l.observer.ConnFailed(id, errno)
				}
				l.shell.Mesh.Closed(now, id, dialReason(err))
				return
			}
			l.adopt(id, l.cfg.Keys.Client(c))
			l.shell.Mesh.Opened(now, id, remoteOf(c))
		})
		if told != nil && err == nil {
			_ = c.Close()
		}
	})
}

// dialReason tells a peer that is not there from one that cannot be reached.
func dialReason(err error) wire.Reason {
	if connectionRefused(err) {
		return wire.ReasonRefused
	}
	return wire.ReasonUnreached
}

// adopt starts the goroutines of a connection.
func (l *Links) adopt(id wire.Conn, nc net.Conn) {
	c := newConn(id, nc)
	l.conns[id] = c
	l.openConns++
	l.shell.Go(func() { c.read(l.quickTurn, l.cfg.Brake, l.inbox, l.shell.Clock, l.shell.Done()) })
	l.shell.Go(func() { c.write(l.drained) })
}

// accept takes the connections that come to the listener, until that is closed. It runs off the loop, on a goroutine of its own,
// and hands each connection to the core in a turn.
func (l *Links) accept() {
	pause := time.Millisecond
	for {
		nc, err := l.sockets.Listener.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) {
				return
			}
			// Out of file descriptors, most likely: others may free some.
			l.shell.Tell(func(time.Time) { l.shell.Warn("no connection can be accepted; will go on trying", "err", err) })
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
			l.adopt(id, l.cfg.Keys.Server(nc))
			l.conns[id].gate, _ = nc.(gate)
		})
		if told != nil {
			_ = nc.Close()
		}
	}
}
