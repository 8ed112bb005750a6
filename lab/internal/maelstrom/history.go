package maelstrom

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// Some workloads are checked against their history, as in Jepsen: the list of all client operations with their times
// and outcomes. Each such workload has a driver. The driver chooses the operations, records what they read and wrote,
// and checks them at the end.

// driver generates the operations of one workload, and checks their history. spec.newDriver creates it.
type driver interface {
	// operate starts the next operation of a client, with Cluster.begin and Cluster.call.
	operate(s *session)
	// judge checks the whole history. It is called once, at the end of a scenario.
	judge()
}

// finisher is a driver that makes final reads. They happen at the end of a scenario, after the nodes have had time to
// converge.
type finisher interface {
	// finish starts the final operations that are due, and reports whether all have ended. It is called repeatedly until then.
	finish() (done bool)
}

// outcome is how an operation has ended.
type outcome uint8

const (
	// outcomeUnknown means that the operation may or may not have taken effect. It is still under way, has timed out, or got a
	// malformed answer or an indefinite error.
	outcomeUnknown outcome = iota
	// outcomeOK means that each request of the operation got a valid answer.
	outcomeOK
	// outcomeFailed means that the operation's last request got a definite error, and so had no effect.
	outcomeFailed
)

// operation is one entry of a history. A driver embeds it in a type that also has what was read and written.
type operation struct {
	client    string
	node      int
	invoked   time.Time
	completed time.Time // It is zero while the operation is under way.
	outcome   outcome
	code      int // The code of the error that ended the operation, or 0.

	// Why the operation got no valid response. It is nil after a valid response, and also if the node's process ended
	// first.
	failure *problem
	session *session
	counted bool // The operation is included in the report's count of operations.
	calls   int  // How many requests it has made.
}

// call is one request of an operation.
type call struct {
	body labBody
	// field names the one field that the response must have in addition to type, in_reply_to and msg_id. It may be
	// empty.
	field string
	// parse decodes and records the value of the response's field. If the value is malformed, parse records nothing,
	// and returns advice for the node's author.
	parse func(field json.RawMessage) (remedy string)
	// then runs after a valid answer, and may make the operation's next call. It may be nil.
	then func()
	// normal lists the error codes that are legitimate responses to this request. An example is error 22 for a
	// compare-and-set whose expected value does not match.
	normal []int
}

// begin starts an operation of a client whose node is running.
func (c *Cluster) begin(s *session) *operation {
	c.countOperation()
	op := c.beginUncounted(s)
	op.counted = true
	return op
}

// beginUncounted starts an extra operation that the real Maelstrom would not make. The operation is left out of the
// count of operations, so that figures such as messages per operation stay comparable with Maelstrom's.
func (c *Cluster) beginUncounted(s *session) *operation {
	return &operation{client: s.name, node: s.node, invoked: c.Now(), session: s}
}

// call sends one request of an operation. The operation ends when a call fails, or when no further call follows.
func (c *Cluster) call(op *operation, q call) {
	op.calls++
	r := c.submit(op.session, q.body)
	r.operation = true
	r.op = op
	r.call = q
}

// flaw returns the problem with a malformed response, or nil.
func (q call) flaw(l *Line) *problem {
	request := q.body.Type
	if l.kind != request+"_ok" {
		return new(wrongType(request, l.kind))
	}
	if p := l.wrongFields(request, q.field); p != nil || q.parse == nil {
		return p
	}
	if remedy := q.parse(l.body[q.field]); remedy != "" {
		return new(malformedAnswer(request, l.rawBody, remedy))
	}
	return nil
}

// callAnswered processes the response to a call.
func (c *Cluster) callAnswered(n *node, r *request, l *Line) {
	if l.kind == "error" {
		c.callRejected(n, r, l)
		return
	}
	if flaw := r.call.flaw(l); flaw != nil {
		c.fail(n, r, *flaw)
		return
	}
	c.tally(r.Type).succeeded = true
	c.logRequest(r, fleet.OutcomeOK)
	calls := r.op.calls
	if r.call.then != nil {
		r.call.then()
	}
	if r.op.calls == calls {
		r.op.outcome = outcomeOK
		c.complete(r.op)
	}
	c.showCall(n, r, l)
}

func (c *Cluster) callRejected(n *node, r *request, l *Line) {
	code, _ := integer(l.body["code"]) // The default code 0 is an indefinite error.
	r.op.code = code
	r.rejected = definite(code)
	if r.rejected {
		r.op.outcome = outcomeFailed
	}
	p := rejected(r.Type, code, l.body.text("text"), c.chooseWorkload())
	if c.spec.needsQuorum && code == codeUnavailable {
		p = unavailable(r.Type, l.body.text("text"))
	}
	if !slices.Contains(r.call.normal, code) {
		c.fail(n, r, p)
		return
	}
	p.at = r.at
	c.logRequest(r, fleet.OutcomeOK)
	c.tally(r.Type).noteFailure(n, p)
	c.tally(r.Type).normalError = true
	c.complete(r.op)
	c.showCall(n, r, l)
}

// complete ends an operation that got valid answers.
func (c *Cluster) complete(op *operation) {
	op.completed = c.Now()
	if op.counted {
		c.report.Succeeded++
	}
}

// showCall emits a valid response as an event for the web page. If a user sent the request by hand, it also passes the
// response to that user.
func (c *Cluster) showCall(n *node, r *request, l *Line) {
	answer := l.kind
	switch {
	case l.kind == "error":
		answer = fmt.Sprintf("error %d", r.op.code)
	case r.call.field != "":
		answer = excerpt(l.body[r.call.field])
	}
	c.show(n, r, answer)
	if r.done != nil {
		asked := r.labBody
		asked.MsgID = 0
		r.done(fmt.Sprintf("%s answered %s with %s", n.Name, excerpt(asked.encode()), answer), nil)
	}
}

// finish lets the driver make its final operations.
func (c *Cluster) finish() {
	if f, ok := c.driver.(finisher); ok && c.finishing {
		c.finishing = !f.finish()
	}
}
