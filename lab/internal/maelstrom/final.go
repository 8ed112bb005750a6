package maelstrom

import "time"

// finalReads reads the state of each running node at the end of a scenario, one operation at a time per node. It
// retries a failed operation. After readTries failures in a row, the node's state cannot be checked, and the test
// fails. The zero value is ready to use.
type finalReads struct {
	nodes map[int]*finalReader
}

type finalReader struct {
	last     *operation // It is nil before the first operation, and once its outcome has been taken.
	failures int
	retryAt  time.Time
	done     bool
}

// advance starts the reads that are due, and reports whether all nodes are done. The function read starts a node's next read, or
// returns nil if no further one is needed.
func (f *finalReads) advance(c *Cluster, read func(*session) *operation) (done bool) {
	if f.nodes == nil {
		f.nodes = map[int]*finalReader{}
	}
	done = true
	for _, n := range c.nodes {
		if !n.running() {
			continue
		}
		if f.nodes[n.Number] == nil {
			f.nodes[n.Number] = &finalReader{}
		}
		r := f.nodes[n.Number]
		r.takeOutcome(c, n)
		if !r.done && r.last == nil && !c.Now().Before(r.retryAt) {
			r.last = read(c.firstSession(n))
			r.done = r.last == nil
		}
		done = done && r.done
	}
	return done
}

func (r *finalReader) takeOutcome(c *Cluster, n *node) {
	op := r.last
	if op == nil || op.completed.IsZero() {
		return
	}
	r.last = nil
	if op.failure == nil {
		r.failures = 0
		return
	}
	r.failures++
	r.retryAt = op.invoked.Add(retryEvery)
	if r.failures == readTries {
		r.done = true
		c.cannotJudge(n, *op.failure)
	}
}
