package maelstrom

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// This file generates a scenario's load. As in Maelstrom, each client has at most one operation in flight, and the free
// clients take turns. The time between two operations is uniformly distributed between 0 and twice its mean.

const (
	// MaxOperations limits the operations in one run, because a judge remembers every ID.
	MaxOperations = 1_000_000
	// catchUp is how far the load may fall behind its schedule and still catch up. It allows for late timers in the lab, not
	// for a slow node.
	catchUp = 50 * time.Millisecond
	// deltas is the number of different deltas for an add, starting at 0.
	deltas = 5
)

type load struct {
	rng       *rand.Rand
	gap       time.Duration // the mean time between operations
	next, end time.Time
	paused    bool // The nemesis keeps the clients from starting operations.
	turn      int  // The index of the client whose turn is next.
}

// StopPolling stops the lab's periodic reads of the nodes. Such reads would cause extra messages between nodes. They
// would also make a node read seq-kv more often, which would hide stale reads.
func (c *Cluster) StopPolling() { c.polling = false }

// StartClients generates operations for the duration lasts, with a mean interval of gap. Busy returns false once they have
// finished. Each node gets perNode clients. Zero selects the workload's default.
func (c *Cluster) StartClients(gap, lasts time.Duration, perNode int) {
	c.addSessions(cmp.Or(perNode, c.spec.clients))
	c.report.Planned = int(lasts / gap)
	c.load.gap = gap
	c.load.next = c.Now()
	c.load.end = c.Now().Add(lasts)
}

func (c *Cluster) loading() bool {
	return c.Now().Before(c.load.end) || c.awaitsProgress() || c.nemesis.round != nil
}

// freeSession is the next client that can start an operation, or nil.
func (c *Cluster) freeSession() *session {
	if !c.loading() || c.load.paused {
		return nil
	}
	for i := range c.sessions {
		s := c.sessions[(c.load.turn+i)%len(c.sessions)]
		if c.isFree(s) {
			return s
		}
	}
	return nil
}

func (cl *client) operating() bool {
	return slices.ContainsFunc(cl.pending, func(r *request) bool { return r.operation })
}

// operate starts the operations that are due.
func (c *Cluster) operate() {
	for !c.load.next.After(c.Now()) {
		s := c.freeSession()
		if s == nil {
			return
		}
		gap := time.Duration(c.load.rng.Int64N(int64(2*c.meanGap()) + 1))
		c.load.next = later(c.load.next, c.Now().Add(-catchUp)).Add(gap)
		c.load.turn = s.index + 1
		if err := c.operateAt(s); err != nil {
			c.load.end = c.Now() // a limit was reached, and is reported as a problem
			c.progress = progress{}
		}
	}
}

// meanGap returns the mean time between operations. It is longer while the clients only wait for a lin-kv store to recover.
func (c *Cluster) meanGap() time.Duration {
	store, isStore := c.driver.(*linKVStore)
	onlyWaiting := c.nemesis.round != nil || !c.Now().Before(c.load.end)
	if isStore && onlyWaiting && c.Now().Sub(store.lastChange) > answerWithin && !store.lastChange.IsZero() {
		return max(c.load.gap, trickleGap)
	}
	return c.load.gap
}

// operateAt chooses an operation. Maelstrom draws a counter's deltas from -5 to 4 and skips the negative ones, so only a third
// of those operations are adds.
func (c *Cluster) operateAt(s *session) error {
	rng := c.load.rng
	text := ""
	switch {
	case c.workload == Broadcast && rng.IntN(2) == 0, c.workload == GCounter && rng.IntN(3) > 0:
		c.ask(s, labBody{Type: typeRead})
		return nil
	case c.workload == GCounter:
		text = strconv.Itoa(rng.IntN(deltas))
	case c.workload == Echo:
		text = fmt.Sprintf("Say %d again", c.report.Operations+1)
	}
	_, err := c.invoke(s, text)
	return err
}
