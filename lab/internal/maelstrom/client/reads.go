package client

import (
	"slices"
	"time"

	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/network"
	"hearsay/lab/internal/maelstrom/protocol"
	"hearsay/lab/internal/maelstrom/workload"
)

const (
	// ReadEvery is the interval between reads of a node that is receiving messages. A read lists all values, so the interval
	// is at least readPerValue for each value.
	ReadEvery    = 100 * time.Millisecond
	readPerValue = 200 * time.Microsecond
	// maxIdle is how many times the read interval doubles for a node that receives nothing. The backoff matters because many
	// nodes log every request.
	maxIdle = 6
)

// Poll sends the reads that are due, and times out overdue requests. Call it several times per ReadEvery.
func (c *Pool) Poll() {
	for _, n := range c.h.Nodes {
		if !n.Running() {
			continue
		}
		c.expire(n)
		if c.readIsDue(n) {
			c.Read(n)
		}
	}
	c.finish()
}

func (c *Pool) readIsDue(n *history.Node) bool {
	t := c.targets.Of(n)
	waited := c.net.Wall().Sub(t.readAt)
	switch {
	case c.reader == nil || t.awaits(protocol.TypeRead):
		return false
	case t.wantRead > 0 && t.failedReads > 0:
		return waited >= history.RetryEvery
	case t.wantRead > 0:
		return waited >= ReadEvery
	}
	return c.polling && waited >= max(readPerValue*time.Duration(c.h.Report.Broadcasts), ReadEvery<<t.idle)
}

// Read sends a node one of the lab's own reads. The workload must be a workload.Reader.
func (c *Pool) Read(n *history.Node) {
	t := c.targets.Of(n)
	c.reader.Read(c.firstSession(n))
	t.readAt = c.net.Wall()
	t.idle = min(t.idle+1, maxIdle)
}

func (c *Pool) retryRead(n *history.Node, p protocol.Problem) {
	t := c.targets.Of(n)
	t.failedReads++
	if t.failedReads == history.ReadTries {
		t.wantRead = 0
		c.h.CannotJudge(n, p)
	}
}

// ReadAll requests a new read of each node. Busy returns false once the reads have finished.
func (c *Pool) ReadAll() {
	if c.driver != nil {
		_, c.finishing = c.driver.(workload.Finisher)
		return
	}
	if c.reader == nil {
		return
	}
	c.finalAfter = c.lastID
	for _, n := range c.h.Nodes {
		t := c.targets.Of(n)
		t.wantRead = c.lastID
		t.failedReads = 0
	}
}

// finish lets the driver make its final operations.
func (c *Pool) finish() {
	if f, ok := c.driver.(workload.Finisher); ok && c.finishing {
		c.finishing = !f.Finish()
	}
}

// FirstLook reports whether this is the node's first read of key from seq-kv while it serves a client's read. The lab
// answers such a read with the stalest value that sequential consistency allows, so a node that trusts it fails
// reliably. Maelstrom chooses the staleness at random, so the same node passes there about half of the time.
func (c *Pool) FirstLook(n *history.Node, key string) bool {
	t := c.targets.Of(n)
	i := slices.IndexFunc(t.pending, func(r *pendingRequest) bool { return r.operation && r.Type == protocol.TypeRead })
	if i < 0 {
		return false
	}
	r := t.pending[i]
	key = protocol.Excerpt([]byte(key))
	if slices.Contains(r.keys, key) || len(r.keys) == network.MaxGlimpses {
		return false
	}
	r.keys = append(r.keys, key)
	return true
}

// Polls reports whether the lab sends reads of its own.
func (c *Pool) Polls() bool { return c.polling }

// ReadSoon resets the backoff of a node's periodic reads.
func (c *Pool) ReadSoon(n *history.Node) { c.targets.Of(n).idle = 0 }

// IsFinal reports whether the request with this ID was sent after ReadAll.
func (c *Pool) IsFinal(id int) bool { return id > c.finalAfter }
