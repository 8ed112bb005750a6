package client

import (
	"fmt"
	"slices"
	"time"

	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
	"hearsay/lab/internal/maelstrom/workload"
)

// target holds the state of the lab's requests to one node.
type target struct {
	pending []*pendingRequest

	readAt      time.Time // when the last read was sent, by the wall clock
	idle        int       // the number of reads since the node last got a message or a value
	wantRead    int       // If it is not 0, the lab needs the result of a read with a higher request ID than this.
	failedReads int       // the number of failed reads since wantRead was set
}

type pendingRequest struct {
	protocol.Body
	history.Request
	question  workload.Question              // It is zero if the workload is a Driver.
	op        *history.Operation             // It is nil unless the workload is a Driver.
	call      workload.Call                  // It is zero unless the workload is a Driver.
	operation bool                           // false for init, topology and the lab's own reads
	rejected  bool                           // It was answered with a definite error.
	since     time.Time                      // When the request was sent, by Network.Awake, a clock that excludes stalls of the host.
	lines     int                            // how many lines the node had written when the request was sent
	keys      []string                       // excerpts of the seq-kv keys that the node has read for this request
	stray     *protocol.Problem              // Set if the node wrote a response of the right type with a wrong in_reply_to.
	done      func(answer string, err error) // nil if no caller waits
}

func (r *pendingRequest) end(answer string, err error) {
	if r.done != nil {
		r.done(answer, err)
	}
}

func (t *target) awaits(kind string) bool {
	return slices.ContainsFunc(t.pending, func(r *pendingRequest) bool { return r.Type == kind })
}

// Ask sends a request for an Interactive workload, such as echo or broadcast. It also sends init
// and topology.
func (c *Pool) Ask(s *history.Session, q workload.Question) *history.Request {
	r := c.submit(s, q.Body)
	r.question = q
	r.operation = c.h.NodeOf(s).Ready && (r.Type != protocol.TypeRead || !c.polling)
	if r.operation {
		c.countOperation()
	}
	return &r.Request
}

// submit writes a client's request to its node.
func (c *Pool) submit(s *history.Session, body protocol.Body) *pendingRequest {
	n := c.h.NodeOf(s)
	t := c.targets.Of(n)
	client := s.Name
	c.lastID++
	c.lastMsgID[client]++
	body.MsgID = c.lastMsgID[client]
	r := &pendingRequest{Body: body, since: c.Awake(), lines: n.Lines}
	r.Request = history.Request{Session: s, Client: client, ID: c.lastID, At: c.Now()}
	t.pending = append(t.pending, r)
	c.net.SendRequest(client, n, body)
	return r
}

func (c *Pool) countOperation() {
	if c.h.Report.Operations == 0 {
		c.h.Began = c.Now()
		c.stalledBefore = c.net.Stalls()
	}
	c.h.Report.Operations++
	c.net.CreditOperation()
}

// Request sends a node the workload's main request, which is never a read. The text is a broadcast's label, the text to
// echo, or an add's delta. The callback done is called once, with a description of the response. For a broadcast that
// description is empty.
func (c *Pool) Request(number int, text string, done func(answer string, err error)) error {
	if number < 1 || number > len(c.h.Nodes) {
		return fmt.Errorf("there is no peer %d", number)
	}
	n := c.h.Nodes[number-1]
	if err := n.Answers(); err != nil {
		return err
	}
	if !n.Ready {
		return ErrStarting
	}
	if err := c.invoke(c.firstSession(n), text); err != nil {
		return err
	}
	pending := c.targets.Of(n).pending
	r := pending[len(pending)-1]
	r.done = done
	r.ByHand = done != nil
	return nil
}

// LastID returns the ID of the latest request.
func (c *Pool) LastID() int { return c.lastID }

// invoke sends a user's request. A driver ignores the text, and starts its next operation.
func (c *Pool) invoke(s *history.Session, text string) error {
	if c.interactive != nil {
		return c.interactive.Invoke(s, text)
	}
	return c.operateAt(s)
}

// Awaited returns the type of a node's oldest unanswered request, and how many other lines the node
// has written since. It returns zero values if there is no such request.
func (c *Pool) Awaited(n *history.Node) (request string, lines int) {
	pending := c.targets.Of(n).pending
	if len(pending) == 0 {
		return "", 0
	}
	return pending[0].Type, n.Lines - pending[0].lines
}

// Abort ends the pending requests of a node that has ended.
func (c *Pool) Abort(n *history.Node) {
	t := c.targets.Of(n)
	for _, r := range t.pending {
		c.refuse(r, fmt.Errorf("%s ended before it answered", n.Name))
	}
	t.pending = nil
}
