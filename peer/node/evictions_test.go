package node

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// As behind an access point with client isolation, all peers reach only the first one, which has too few slots for them.
func TestPeersThatKeepEvictingEachOtherWarn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLAN(t, 1, 0, nil)
		l.net.partition(func(a, b netip.Addr) bool { return a != b && a.As4()[3] != 1 && b.As4()[3] != 1 })
		for i := 1; i <= 5; i++ {
			l.start(i, 1, func(_ int, c *Config) {
				c.Links = 1
				c.Serve = 2
			})
		}
		warns := func(n *testNode) bool {
			s := n.mustStatus()
			return s.Faults.EvictedAgain > 0 && slices.ContainsFunc(s.Warnings, func(w Warning) bool { return w.Cause == "evicting" })
		}
		time.Sleep(time.Minute)
		if !warns(l.nodes[0]) || !slices.ContainsFunc(l.nodes[1:], warns) {
			t.Fatalf("the full peer and one of the others must warn:\n%s", l.dump())
		}
		l.net.partition(func(_, _ netip.Addr) bool { return false })
		time.Sleep(4 * time.Minute)
		if slices.ContainsFunc(l.nodes, warns) {
			t.Errorf("the warning outlives its cause:\n%s", l.dump())
		}
	})
}
