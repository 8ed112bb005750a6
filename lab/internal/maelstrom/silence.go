package maelstrom

import (
	"fmt"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

const anomalyNoAnswer = "no-answer"

// deadlock is a likely cause of a node that stops answering.
const deadlock = "a deadlock, as when a handler holds a lock while it waits for a reply"

// silence tracks how long a node has left requests unanswered. The zero value is ready to use.
type silence struct {
	// answered is the last request that the node has answered. In all three fields, Text holds the request's type.
	answered fleet.NodeOperation
	// first is the first request that has timed out, or nil. It is reset to nil when the node answers a later request
	// of the same type.
	first *fleet.NodeOperation
	// before is the value of answered at the time when the request in first timed out.
	before fleet.NodeOperation
}

// requestRow returns a request that ends now, in the form in which a counterexample displays it.
func (c *Cluster) requestRow(r *request, outcome fleet.NodeOutcome, text string) fleet.NodeOperation {
	return fleet.NodeOperation{Client: r.client, Node: r.session.node, Text: text, Began: r.at, Ended: c.Now(), Outcome: outcome}
}

// noteAnswer records that a node has answered a request, even wrongly.
func (c *Cluster) noteAnswer(n *node, r *request) {
	s := &n.silence
	s.answered = c.requestRow(r, fleet.OutcomeOK, r.Type)
	if s.first != nil && r.Type == s.first.Text && r.at.After(s.first.Began) {
		s.first = nil
	}
}

// noteTimeout records that a node has not answered a request in time.
func (c *Cluster) noteTimeout(n *node, r *request) {
	if s := &n.silence; s.first == nil {
		s.first = new(c.requestRow(r, fleet.OutcomeUnknown, r.Type))
		s.before = s.answered
	}
}

// cannotJudge fails a node whose final reads have failed readTries times.
func (c *Cluster) cannotJudge(n *node, last problem) {
	c.failUnreadable(n, quantity.Count(readTries, "final read"), last)
}

// failUnreadable reports that a node's state cannot be checked, because its final reads have failed. If the node had
// stopped answering earlier, the problem is dated at its first unanswered request.
func (c *Cluster) failUnreadable(n *node, reads string, last problem) {
	p := unreadable(reads, last)
	if s := &n.silence; last.kind == kindSilent && s.first != nil {
		p.at = s.first.Began
		first := *s.first
		first.Text = "first unanswered " + first.Text
		first.Culprit = true
		before := s.before
		before.Text = "answered " + before.Text
		c.keepExample(fleet.NodeExample{Anomaly: anomalyNoAnswer, Text: p.of(n).Error(), Operations: []fleet.NodeOperation{before, first}})
	}
	c.complain(n, p)
}

// withoutQuorum returns the problem for a request that timed out in a workload such as lin-kv. There, a timeout is
// normal while the node cannot reach a majority.
func withoutQuorum(request string, timeout time.Duration) problem {
	return problem{kind: kindSilent, note: true, text: fmt.Sprintf("did not answer a request of type %s within %v, so the result is unknown: "+
		"that is normal during a partition or an election; at other times, look for a missing reply or %s", request, timeout, deadlock)}
}

func unavailable(request, text string) problem {
	return problem{kind: kindUnavailable, note: true, text: fmt.Sprintf("rejected %s with error %d, %s: that is normal while it has no leader or no majority",
		request, codeUnavailable, quote(text))}
}

// Normal reports whether a problem is a note that a correct node gets too, whenever it has no majority.
func Normal(workload string, p fleet.NodeProblem) bool {
	return Workload(workload) == LinKV && (p.Kind == kindSilent || p.Kind == kindUnavailable)
}

func stoppedAnswering(since time.Duration) problem {
	return problem{kind: "stopped-answering", note: true, text: "stopped answering " + quantity.Time(since) + " before the end: " +
		"unless it is still cut off, look for an election that never ends, or " + deadlock}
}
