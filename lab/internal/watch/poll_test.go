package watch

import (
	"context"
	"errors"
	"sync"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

// crowd is a fleet that counts how often each peer is asked.
type crowd struct {
	fleet.Fleet
	now   time.Time
	peers int

	mu    sync.Mutex
	asked map[int]int
}

func (c *crowd) Now() time.Time { return c.now }

func (c *crowd) Peers() (list []fleet.Peer) {
	for n := range c.peers {
		list = append(list, fleet.Peer{Number: n + 1, Alive: true, Run: 1, Started: c.now})
	}
	return list
}

func (c *crowd) Status(_ context.Context, peer int) (*node.Status, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.asked[peer]++
	return nil, errors.New("busy")
}

// With more peers than can be asked in statusEvery, each has its turn all the same.
func TestAllOfACrowdAreAsked(t *testing.T) {
	w, err := New(Options{NoPort: true})
	if err != nil {
		t.Fatal(err)
	}
	defer w.Close()
	c := &crowd{now: time.Unix(1000, 0), peers: 200, asked: map[int]int{}}
	polls := poller{busy: make(chan struct{}, maxAsking), asked: map[int]time.Time{}}
	for range 2 * c.peers / maxAsking {
		c.now = c.now.Add(pollEvery)
		polls.poll(t.Context(), w, c)
		polls.wg.Wait()
	}
	if len(c.asked) != c.peers {
		t.Errorf("%d of %d peers were ever asked how they are", len(c.asked), c.peers)
	}
}
