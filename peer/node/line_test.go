package node

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// thinNetwork brings one packet with each read. While it is narrow, that takes packetTakes.
type thinNetwork struct {
	Network
	narrow atomic.Bool
}

const (
	packetBytes = 1500
	packetTakes = 6 * time.Millisecond
)

func (n *thinNetwork) Dial(ctx context.Context, addr netip.AddrPort) (net.Conn, error) {
	c, err := n.Network.Dial(ctx, addr)
	if err != nil {
		return nil, err
	}
	return thinConn{c, n}, nil
}

func (n *thinNetwork) Listen(addr string) (net.Listener, error) {
	l, err := n.Network.Listen(addr)
	return thinListener{l, n}, err
}

type thinListener struct {
	net.Listener
	network *thinNetwork
}

func (l thinListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return thinConn{c, l.network}, nil
}

type thinConn struct {
	net.Conn
	network *thinNetwork
}

func (c thinConn) Read(b []byte) (int, error) {
	if c.network.narrow.Load() {
		defer time.Sleep(packetTakes)
	}
	return c.Conn.Read(b[:min(len(b), packetBytes)])
}

func TestTheStatusFollowsTheWidthOfTheLine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var line thinNetwork
		l := newLAN(t, 1, 1, nil)
		publisher := l.nodes[0]
		receiver := l.start(2, 1, func(_ int, c *Config) {
			line.Network = c.Network
			c.Network = &line
		})
		l.until(time.Minute, "a link", l.meshed)
		if got := receiver.mustStatus().Line; got != (LineStatus{Verdict: "unknown"}) {
			t.Errorf("before any traffic its line is %+v", got)
		}
		measure := func(messages int) LineStatus {
			for range messages {
				_, err := publisher.Publish(t.Context(), make([]byte, 60_000))
				must(t, err)
			}
			time.Sleep(10 * time.Second)
			return receiver.mustStatus().Line
		}

		line.narrow.Store(true)
		if got := measure(2); got.Verdict != "narrow" || got.BytesPerSecond != 250_000 || got.MeasuredMS < 9000 {
			t.Errorf("behind 2 Mbit/s its line is %+v", got)
		}
		line.narrow.Store(false)
		if got := measure(20); got.Verdict != "wide" {
			t.Errorf("without a limit its line is %+v", got)
		}
	})
}
