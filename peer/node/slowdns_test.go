package node

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

// secondNameServer knows peer 1, and is asked once the first server has been silent for five seconds.
type secondNameServer struct{ Network }

func (secondNameServer) Resolve(ctx context.Context, _ []string) ([]netip.AddrPort, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(5 * time.Second):
		return []netip.AddrPort{netip.MustParseAddrPort("10.0.0.1:49152")}, nil
	}
}

func TestJoinOutlastsADeadNameServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLAN(t, 7, 2, func(i int, c *Config) {
			c.NoMulticast = true
			if i == 2 {
				c.Join = []string{"peers.example"}
				c.Network = secondNameServer{c.Network}
			}
		})
		l.until(9*time.Second, "one mesh, within the patience of send --once", l.meshed)
	})
}
