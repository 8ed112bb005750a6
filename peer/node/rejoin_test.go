package node

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// rejoinCounter is a network that counts how often its group is joined again.
type rejoinCounter struct {
	Network
	count atomic.Int32
}

type countedGroup struct {
	Multicast
	count *atomic.Int32
}

func (r *rejoinCounter) Multicast(cfg Config) (Multicast, error) {
	group, err := r.Network.Multicast(cfg)
	return countedGroup{group, &r.count}, err
}

func (g countedGroup) Rejoin() { g.count.Add(1) }

func TestAPeerJoinsItsGroupAgainOnlyWhileItIsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var network rejoinCounter
		l := newLAN(t, 1, 1, func(_ int, c *Config) {
			network.Network = c.Network
			c.Network = &network
		})
		wantAfter := func(d time.Duration, want int32) {
			t.Helper()
			time.Sleep(d)
			if got := network.count.Load(); got != want {
				t.Fatalf("it has joined again %d times, want %d", got, want)
			}
		}
		wantAfter(100*time.Second, 3)
		other := l.start(2, 1, nil)
		wantAfter(100*time.Second, 3)
		l.kill(other)
		wantAfter(50*time.Second, 4)
	})
}
