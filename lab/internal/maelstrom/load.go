package maelstrom

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"
)

// The clients of a scenario. As in Maelstrom, each client has at most one operation under way, the free clients take turns, and
// the time between two operations is even between 0 and twice its mean.

const (
	// MaxOperations bounds what clients are asked to do in one run, since a judge remembers each ID.
	MaxOperations = 1_000_000
	// catchUp is by how much operations may be late and still be made up for. It covers the lab's timers, not a slow node.
	catchUp = 50 * time.Millisecond
	// deltas is how many there are, from 0.
	deltas = 5
)

type load struct {
	rng       *rand.Rand
	gap       time.Duration // the mean time between operations
	next, end time.Time
	turn      int // The index of the client whose turn is next.
}

// StopPolling ends the lab's own reads. They would cost a node messages, and would move it on in seq-kv.
func (c *Cluster) StopPolling() { c.polling = false }

// StartClients makes operations for so long, with a mean time between them. Busy says when that is over.
// Each node gets perNode clients. Zero selects the workload's default.
func (c *Cluster) StartClients(gap, lasts time.Duration, perNode int) {
	c.addSessions(cmp.Or(perNode, c.spec.clients))
	c.report.Planned = int(lasts / gap)
	c.load.gap = gap
	c.load.next = c.Now()
	c.load.end = c.Now().Add(lasts)
}

func (c *Cluster) loading() bool { return c.Now().Before(c.load.end) }

// freeSession is the next client that can start an operation, or nil.
func (c *Cluster) freeSession() *session {
	if !c.loading() {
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

// operate makes the operations that are due.
func (c *Cluster) operate() {
	for !c.load.next.After(c.Now()) {
		s := c.freeSession()
		if s == nil {
			return
		}
		gap := time.Duration(c.load.rng.Int64N(int64(2*c.load.gap) + 1))
		c.load.next = later(c.load.next, c.Now().Add(-catchUp)).Add(gap)
		c.load.turn = s.index + 1
		if err := c.operateAt(s); err != nil {
			c.load.end = c.Now() // a limit, which is among the problems
		}
	}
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
