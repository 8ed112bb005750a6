package mqtt

import (
	"context"
	"net"
	"sync/atomic"
)

// byteCounts are the bytes on all sockets of a bridge, including those of failed attempts.
type byteCounts struct{ sent, received atomic.Uint64 }

type dialFunc = func(ctx context.Context, network, addr string) (net.Conn, error)

// countBytes returns a dial function whose connections add their traffic to counts.
func countBytes(dial dialFunc, counts *byteCounts) dialFunc {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := dial(ctx, network, addr)
		if err != nil {
			return nil, err
		}
		return countedConn{conn, counts}, nil
	}
}

type countedConn struct {
	net.Conn
	counts *byteCounts
}

func (c countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.counts.received.Add(uint64(n))
	return n, err
}

func (c countedConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.counts.sent.Add(uint64(n))
	return n, err
}
