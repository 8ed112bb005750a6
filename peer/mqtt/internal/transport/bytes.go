package transport

import (
	"context"
	"net"
	"sync/atomic"
)

// ByteCounts are the bytes on all sockets of a bridge, including those of failed attempts.
type ByteCounts struct{ Sent, Received atomic.Uint64 }

// DialFunc opens a socket, as net.Dialer.DialContext does.
type DialFunc = func(ctx context.Context, network, addr string) (net.Conn, error)

// CountBytes returns a dial function whose connections add their traffic to counts.
func CountBytes(dial DialFunc, counts *ByteCounts) DialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return counts.Watch(conn), nil
	}
}

// Watch returns a connection that adds the traffic of conn to c.
func (c *ByteCounts) Watch(conn net.Conn) net.Conn { return countedConn{conn, c} }

type countedConn struct {
	net.Conn
	counts *ByteCounts
}

// NetConn lets tcp.Of find the socket.
func (c countedConn) NetConn() net.Conn { return c.Conn }

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.counts.Received.Add(uint64(n))
	return n, err
}

func (c countedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.counts.Sent.Add(uint64(n))
	return n, err
}
