package workload

import (
	"time"

	"hearsay/lab/internal/maelstrom/history"
)

// FinalReads reads the state of each running node at the end of a scenario, one operation at a time per node. It
// retries a failed operation. After history.ReadTries failures in a row, the node's state cannot be checked, and the test
// fails. The zero value is ready to use.
type FinalReads struct {
	nodes map[int]*finalReader
}

type finalReader struct {
	last     *history.Operation // It is nil before the first operation, and once its outcome has been taken.
	failures int
	retryAt  time.Time
	done     bool
}

// Advance starts the reads that are due, and reports whether all nodes are done. The function read starts a node's next read, or
// returns nil if no further one is needed.
func (f *FinalReads) Advance(c Client, h *history.History, read func(*history.Session) *history.Operation) (done bool) {
	if f.nodes == nil {
		f.nodes = map[int]*finalReader{}
	}
	done = true
	for _, n := range h.Nodes {
		if !n.Running() {
			continue
		}
		if f.nodes[n.Number] == nil {
			f.nodes[n.Number] = &finalReader{}
		}
		r := f.nodes[n.Number]
		r.takeOutcome(h, n)
		if !r.done && r.last == nil && !c.Now().Before(r.retryAt) {
			r.last = read(c.Sessions()[n.Number-1])
			r.done = r.last == nil
		}
		done = done && r.done
	}
	return done
}

func (r *finalReader) takeOutcome(h *history.History, n *history.Node) {
	op := r.last
	if op == nil || op.Completed.IsZero() {
		return
	}
	r.last = nil
	if op.Failure == nil {
		r.failures = 0
		return
	}
	r.failures++
	r.retryAt = op.Invoked.Add(history.RetryEvery)
	if r.failures == history.ReadTries {
		r.done = true
		h.CannotJudge(n, *op.Failure)
	}
}
