package mqtt

import (
	"context"
	"slices"
	"sync"
	"time"
)

// arrivals lists the connections that have sent CONNECT, and are neither accepted nor finished. When
// a peer wakes, several connections of one client arrive together. They take turns in their order,
// so that each knows the QoS 2 messages that the earlier ones have published.
type arrivals struct {
	mu   sync.Mutex
	byID map[string][]*arrival
}

// arrival is the entry of one connection.
type arrival struct {
	began time.Time
	left  chan struct{} // is closed when the entry is removed
}

// turnWithin limits the wait for earlier connections. It is longer than an abandoned one needs to
// store its packet IDs. After it, a QoS 2 message may be published twice.
const turnWithin = secureWithin + earlierWithin + time.Second

// add lists c, until leave is called.
func (a *arrivals) add(c *client) (leave func()) {
	entry := &arrival{began: c.began, left: make(chan struct{})}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.byID == nil {
		a.byID = map[string][]*arrival{}
	}
	a.byID[c.id] = append(a.byID[c.id], entry)
	return func() {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.byID[c.id] = slices.DeleteFunc(a.byID[c.id], func(other *arrival) bool { return other == entry })
		if len(a.byID[c.id]) == 0 {
			delete(a.byID, c.id)
		}
		close(entry.left)
	}
}

// awaitTurn waits until the connections with the client ID of c that began before c have left. It
// reports whether there were any.
func (a *arrivals) awaitTurn(c *client) (waited bool) {
	a.mu.Lock()
	earlier := slices.DeleteFunc(slices.Clone(a.byID[c.id]), func(other *arrival) bool { return !other.began.Before(c.began) })
	a.mu.Unlock()
	if len(earlier) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(c.ctx, turnWithin)
	defer cancel()
	for _, other := range earlier {
		select {
		case <-other.left:
		case <-ctx.Done():
		}
	}
	return true
}
