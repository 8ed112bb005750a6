package client

import (
	"slices"

	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
)

// tally summarizes the outcomes of the requests of one type.
type tally struct {
	request   string
	succeeded bool             // at least one request has succeeded
	node      *history.Node    // the node at which the first request failed, or nil
	failure   protocol.Problem // the cause of the first failure
	unhandled bool             // the node wrote nothing after the first failed request
	// normalError is set if a request got an error that is a valid answer, such as a cas whose precondition does not hold.
	normalError bool
}

// noteFailure keeps the first failure, and reports whether this is it.
func (t *tally) noteFailure(n *history.Node, p protocol.Problem) bool {
	if t.node != nil {
		return false
	}
	t.node = n
	t.failure = p
	return true
}

func (c *Pool) tally(request string) *tally {
	i := slices.IndexFunc(c.tallies, func(t *tally) bool { return t.request == request })
	if i < 0 {
		i = len(c.tallies)
		c.tallies = append(c.tallies, &tally{request: request})
	}
	return c.tallies[i]
}

// JudgeTallies fails the run if all requests of one type have failed.
func (c *Pool) JudgeTallies() {
	for _, t := range c.tallies {
		if t.normalError && c.recoverer != nil && c.recoverer.MissedProgress() {
			// The store stopped working before a request of this type could succeed. The liveness check already reports
			// that root cause.
			continue
		}
		// Maelstrom tolerates failed requests, unless all requests of one type fail.
		if !t.succeeded && t.node != nil {
			p := noSuccess(t.request, t.failure)
			if t.unhandled {
				p.Text += "; " + c.ifUnhandled(t.request)
			}
			c.h.Complain(t.node, p)
		}
	}
}

// HasSucceeded reports whether any request of a type has succeeded.
func (c *Pool) HasSucceeded(request string) bool { return c.tally(request).succeeded }
