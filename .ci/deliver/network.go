package main

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"hearsay/peer/node"
)

// network is a node.Network in memory. It never loses or delays a byte, and its buffers have no limit.
type network struct {
	mu        sync.Mutex
	listeners map[netip.AddrPort]*listener
}

func newNetwork() *network { return &network{listeners: map[netip.AddrPort]*listener{}} }

func (n *network) Listen(addr string) (net.Listener, error) {
	l := newListener(addr)
	n.mu.Lock()
	defer n.mu.Unlock()
	n.listeners[netip.MustParseAddrPort(addr)] = l
	return l, nil
}

func (n *network) Dial(_ context.Context, to netip.AddrPort) (net.Conn, error) {
	n.mu.Lock()
	l := n.listeners[to]
	n.mu.Unlock()
	there, back := newPipe(), newPipe()
	select {
	case l.conns <- &conn{in: there, out: back, addr: l.addr}:
		return &conn{in: back, out: there, addr: l.addr}, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (n *network) Multicast(node.Config) (node.Multicast, error) { return nil, errors.ErrUnsupported }

func (n *network) Resolve(_ context.Context, join []string) ([]netip.AddrPort, error) {
	var all []netip.AddrPort
	for _, addr := range join {
		all = append(all, netip.MustParseAddrPort(addr))
	}
	return all, nil
}

type listener struct {
	addr   net.Addr
	conns  chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func newListener(addr string) *listener {
	at := netip.MustParseAddrPort(addr)
	return &listener{addr: net.TCPAddrFromAddrPort(at), conns: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *listener) Addr() net.Addr { return l.addr }

func (l *listener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

// pipe is one direction of a connection.
type pipe struct {
	mu      sync.Mutex
	changed sync.Cond
	unread  bytes.Buffer
	closed  bool
}

func newPipe() *pipe {
	p := &pipe{}
	p.changed.L = &p.mu
	return p
}

func (p *pipe) Read(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for p.unread.Len() == 0 {
		if p.closed {
			return 0, io.EOF
		}
		p.changed.Wait()
	}
	return p.unread.Read(b)
}

func (p *pipe) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return 0, net.ErrClosed
	}
	p.changed.Broadcast()
	return p.unread.Write(b)
}

func (p *pipe) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	p.changed.Broadcast()
}

type conn struct {
	in, out *pipe
	addr    net.Addr
}

func (c *conn) Read(b []byte) (int, error)  { return c.in.Read(b) }
func (c *conn) Write(b []byte) (int, error) { return c.out.Write(b) }

func (c *conn) Close() error {
	c.in.close()
	c.out.close()
	return nil
}

func (c *conn) LocalAddr() net.Addr              { return c.addr }
func (c *conn) RemoteAddr() net.Addr             { return c.addr }
func (c *conn) SetDeadline(time.Time) error      { return nil }
func (c *conn) SetReadDeadline(time.Time) error  { return nil }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
