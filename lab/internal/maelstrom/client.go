package maelstrom

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/lab/fleet"
)

const (
	// answerWithin is the request timeout, as in Maelstrom. It is measured in the network's time, because a node may need
	// other nodes to respond.
	answerWithin = 5 * time.Second
	// readEvery is the interval between reads of a node that is receiving messages. A read lists all values, so the interval
	// is at least readPerValue for each value.
	readEvery    = 100 * time.Millisecond
	readPerValue = 200 * time.Microsecond
	// maxIdle is how many times the read interval doubles for a node that receives nothing. The backoff matters because many
	// nodes log every request.
	maxIdle = 6
	// swampedLines helps to explain a timeout. If a node writes this many other lines while a request is unanswered,
	// the lab suggests a message storm as the cause. The rate limit stormRate is not enough for that, because a storm
	// on a slow host never reaches it.
	swampedLines = 200
	// readTries is how many reads may fail after ReadAll before the node counts as impossible to check. The reads are
	// retryEvery apart.
	readTries  = 3
	retryEvery = time.Second
)

// ErrStarting says that a node has not answered init and topology yet.
var ErrStarting = errors.New("the node is still starting")

// client holds the state of the lab's requests to one node.
type client struct {
	pending []*request
	ready   bool      // the node has answered init and topology
	givenUp bool      // the node did not start in time, and its input was closed
	failure error     // why the node ended without an injected fault
	resumed time.Time // when the node was last resumed; paused time does not count toward timeouts
	// Describes a key-value service's last response to the node, if that response could explain a crash or a timeout.
	// The node's next line clears it.
	clue string

	silence  silence
	lastRead fleet.NodeOperation // The last answered read in the broadcast workload. Its Text is empty.

	readAt      time.Time // when the last read was sent, by the wall clock
	idle        int       // the number of reads since the node last got a message or a value
	wantRead    int       // If it is not 0, the lab needs the result of a read with a higher request ID than this.
	failedReads int       // the number of failed reads since wantRead was set
	shownAt     time.Time // when the node's last echo or ID was emitted as an event
}

type request struct {
	labBody
	session   *session
	client    string     // The session's name when the request was sent.
	op        *operation // It is nil unless the workload has a history.
	call      call       // It is zero unless the workload has a history.
	id        int        // increases with each request, across all clients
	operation bool       // false for init, topology and the lab's own reads
	rejected  bool       // It was answered with a definite error.
	at        time.Time
	since     time.Time                      // When the request was sent, by Cluster.awake, a clock that excludes stalls of the host.
	lines     int                            // how many lines the node had written when the request was sent
	value     *value                         // the value of a broadcast request
	keys      []string                       // excerpts of the seq-kv keys that the node has read for this request
	stray     *problem                       // Set if the node wrote a response of the right type with a wrong in_reply_to.
	done      func(answer string, err error) // nil if no caller waits
}

func (r *request) end(answer string, err error) {
	if r.done != nil {
		r.done(answer, err)
	}
}

// running reports whether a node can take requests.
func (n *node) running() bool { return n.Alive && !n.Paused && n.ready }

// awaited returns the type of the node's oldest unanswered request, or "".
func (cl *client) awaited() string {
	if len(cl.pending) == 0 {
		return ""
	}
	return cl.pending[0].Type
}

func (cl *client) awaits(kind string) bool {
	return slices.ContainsFunc(cl.pending, func(r *request) bool { return r.Type == kind })
}

// ask sends a request for a workload that keeps no history of operations, such as echo or broadcast. It also sends init
// and topology.
func (c *Cluster) ask(s *session, body labBody) *request {
	r := c.submit(s, body)
	r.operation = c.nodeOf(s).ready && (body.Type != typeRead || !c.polling)
	if r.operation {
		c.countOperation()
	}
	return r
}

// submit writes a client's request to its node.
func (c *Cluster) submit(s *session, body labBody) *request {
	n := c.nodeOf(s)
	client := s.name
	c.lastID++
	c.lastMsgID[client]++
	body.MsgID = c.lastMsgID[client]
	r := &request{labBody: body, session: s, client: client, id: c.lastID, at: c.Now(), since: c.awake(), lines: n.lines}
	n.pending = append(n.pending, r)
	text := body.encode()
	number := c.tap.ClientMessage(client, Client, n.Number, body.Type, shown(text), c.Now())
	if c.write(n, c.envelop(client, n.Name, text)) {
		c.tap.Arrived(number, n.Number, c.Now())
	} else {
		c.tap.Lost(number, n.Name+" does not read its input")
	}
	return r
}

func (c *Cluster) countOperation() {
	if c.report.Operations == 0 {
		c.atFirstOperation = c.clock
	}
	c.report.Operations++
	for _, each := range c.nodes {
		each.debt -= float64(stormCredit * len(c.nodes))
	}
}

func (c *Cluster) sendInit(n *node) {
	var names []string
	for i := range c.nodes {
		names = append(names, Name(i+1))
	}
	c.ask(c.firstSession(n), labBody{Type: typeInit, NodeID: n.Name, NodeIDs: names})
}

func (c *Cluster) sendTopology(n *node) {
	topology := map[string][]string{}
	for _, each := range c.nodes {
		names := []string{}
		for _, number := range c.topology.neighbors(each.Number, len(c.nodes)) {
			names = append(names, Name(number))
		}
		topology[each.Name] = names
	}
	c.ask(c.firstSession(n), labBody{Type: typeTopology, Topology: topology})
}

// Started returns nil once a node has answered init and, for broadcast, topology. Until then it returns ErrStarting, or the
// reason why the node will never start.
func (c *Cluster) Started(number int) error {
	switch n := c.nodes[number-1]; {
	case n.ready:
		return nil
	case n.Alive:
		return ErrStarting
	default:
		return n.failure
	}
}

// GiveUp records that a node's startup has timed out. The caller then closes the node's standard input. If the node
// writes its response as it exits, the lab can report that the node forgot to flush its output.
func (c *Cluster) GiveUp(number int) { c.nodes[number-1].givenUp = true }

// Request sends a node the workload's main request, which is never a read. The text is a broadcast's label, the text to
// echo, or an add's delta. The callback done is called once, with a description of the response. For a broadcast that
// description is empty. Only a broadcast returns a Published value.
func (c *Cluster) Request(number int, text string, done func(answer string, err error)) (fleet.Published, error) {
	if number < 1 || number > len(c.nodes) {
		return fleet.Published{}, fmt.Errorf("there is no peer %d", number)
	}
	n := c.nodes[number-1]
	if err := n.Answers(); err != nil {
		return fleet.Published{}, err
	}
	if !n.ready {
		return fleet.Published{}, ErrStarting
	}
	r, err := c.invoke(c.firstSession(n), text)
	if err != nil {
		return fleet.Published{}, err
	}
	r.done = done
	if v := r.value; v != nil {
		return fleet.Published{ID: v.message.ID, TraceID: v.message.TraceID, Seq: v.message.Seq}, nil
	}
	return fleet.Published{}, nil
}

// take removes the pending request that a line answers. It returns the request and the node that it was sent to, which may
// differ from the node that answered.
func (c *Cluster) take(l *Line) (*node, *request) {
	id, _ := integer(l.body["in_reply_to"]) // no request has the ID 0
	for _, n := range c.nodes {
		i := slices.IndexFunc(n.pending, func(r *request) bool { return r.MsgID == id && r.client == l.dest })
		if i >= 0 {
			r := n.pending[i]
			n.pending = slices.Delete(n.pending, i, i+1)
			return n, r
		}
	}
	return nil, nil
}

// answered processes a line addressed to a client, and reports whether it answered a pending request.
func (c *Cluster) answered(from *node, l *Line) bool {
	n, r := c.take(l)
	if r == nil {
		return false
	}
	c.tap.Arrived(c.tapLine(from, Client, l), Client, c.Now())
	c.noteAnswer(n, r)
	if r.op != nil {
		c.callAnswered(n, r, l)
		c.finish()
		return true
	}
	flaw := l.malformed(r.Type, c.workload.field(r.Type))
	switch {
	case n.givenUp:
		c.abandon(n, notFlushed(r.Type))
	case l.kind == "error":
		code, _ := integer(l.body["code"]) // the default code 0 is an indefinite error
		r.rejected = definite(code)
		if r.value != nil {
			r.value.void = definite(code)
			c.report.Refused++
		}
		c.fail(n, r, rejected(r.Type, code, l.body.text("text"), c.chooseWorkload()))
	case flaw != nil:
		if c.workload == GCounter && l.listed {
			flaw.text += "; with the field messages it looks like a node for broadcast, so make it a counter, or " + c.chooseWorkload()
		}
		c.fail(n, r, *flaw)
	case r.Type == typeInit && c.workload == Broadcast:
		c.sendTopology(n)
	case !n.ready:
		n.ready = true
		n.open = true
		c.release(n)
	default:
		c.succeed(n, r, l)
	}
	return true
}

func (c *Cluster) succeed(n *node, r *request, l *Line) {
	c.tally(r.Type).succeeded = true
	c.logRequest(r, fleet.OutcomeOK)
	if r.operation {
		c.report.Succeeded++
	}
	if r.Type == typeRead && r.id > n.wantRead {
		n.wantRead = 0
	}
	r.end(c.judge(n, r, l))
}

// strayReply processes a line for a client that matches no pending request. A late or duplicate response is harmless.
func (c *Cluster) strayReply(n *node, l *Line) {
	c.tap.Lost(c.tapLine(n, Client, l), "no request waits for it")
	id, _ := integer(l.body["in_reply_to"])
	if id >= 1 && id <= c.lastMsgID[l.dest] {
		return
	}
	p := noRequest(l.rawBody)
	c.complain(n, p)
	if i := slices.IndexFunc(n.pending, func(r *request) bool { return r.stray == nil && l.kind == r.Type+"_ok" }); i >= 0 {
		n.pending[i].stray = &p
	}
}

// fail handles a request that got no valid response. As in Maelstrom, its result is unknown and the run continues.
func (c *Cluster) fail(n *node, r *request, p problem) {
	if !n.ready {
		p.note = false
		c.abandon(n, p)
		return
	}
	p.at = r.at
	if r.op != nil {
		r.op.failure = new(p)
	}
	// A message storm makes requests time out at all nodes, so those timeouts are not reported separately.
	if !c.storming() || p.kind != kindSilent {
		c.complain(n, p)
	}
	if t := c.tally(r.Type); p.note && t.noteFailure(n, p) {
		t.unhandled = p.kind == kindSilent && n.lines == r.lines
	}
	if r.Type == typeRead && n.wantRead > 0 {
		c.retryRead(n, p)
	}
	c.refuse(n, r, p.of(n))
}

func (c *Cluster) retryRead(n *node, p problem) {
	n.failedReads++
	if n.failedReads == readTries {
		n.wantRead = 0
		c.cannotJudge(n, p)
	}
}

// refuse ends a request without an acknowledgement.
func (c *Cluster) refuse(n *node, r *request, why error) {
	outcome := fleet.OutcomeUnknown
	if r.rejected {
		outcome = fleet.OutcomeFailed
	}
	c.logRequest(r, outcome)
	switch {
	case r.op != nil:
		r.op.completed = c.Now()
	case r.Type == typeBroadcast:
		c.noteBroadcast(r, fleet.OutcomeUnknown)
		c.emit(n, fleet.Event{Kind: Refused, Message: &r.value.message})
	case r.Type == typeAdd:
		c.counter.mayAdd(*r.Delta)
	}
	r.end("", why)
}

// Poll sends the reads that are due, and times out overdue requests. Call it several times per readEvery.
func (c *Cluster) Poll() {
	for _, n := range c.nodes {
		if !n.running() {
			continue
		}
		c.expire(n)
		if c.readIsDue(n) {
			c.read(n)
		}
	}
	c.finish()
}

func (c *Cluster) readIsDue(n *node) bool {
	waited := c.clock.wall.Sub(n.readAt)
	switch {
	case !c.spec.finalReads || c.driver != nil || n.awaits(typeRead):
		return false
	case n.wantRead > 0 && n.failedReads > 0:
		return waited >= retryEvery
	case n.wantRead > 0:
		return waited >= readEvery
	}
	return c.polling && waited >= max(readPerValue*time.Duration(len(c.values)), readEvery<<n.idle)
}

func (c *Cluster) read(n *node) {
	c.ask(c.firstSession(n), labBody{Type: typeRead})
	n.readAt = c.clock.wall
	n.idle = min(n.idle+1, maxIdle)
}

func (c *Cluster) expire(n *node) {
	for len(n.pending) > 0 && c.awake().Sub(later(n.pending[0].since, n.resumed)) > c.spec.timeout {
		r := n.pending[0]
		n.pending = n.pending[1:]
		c.report.Unanswered++
		p := silent(r.Type, c.spec.timeout, n.lines-r.lines, n.clue)
		if c.spec.needsQuorum {
			p = withoutQuorum(r.Type, c.spec.timeout)
		}
		c.noteTimeout(n, r)
		c.fail(n, r, *cmp.Or(r.stray, &p))
	}
}

// ReadAll requests a new read of each node. Busy returns false once the reads have finished.
func (c *Cluster) ReadAll() {
	if c.driver != nil {
		_, c.finishing = c.driver.(finisher)
		return
	}
	if !c.spec.finalReads {
		return
	}
	c.finalAfter = c.lastID
	for _, n := range c.nodes {
		n.wantRead = c.lastID
		n.failedReads = 0
	}
}

// Busy reports whether the clients are still generating operations, or a running node has not yet answered an operation or a
// read from ReadAll.
func (c *Cluster) Busy() bool {
	return c.loading() || c.finishing || slices.ContainsFunc(c.nodes, func(n *node) bool { return n.running() && (n.wantRead > 0 || n.operating()) })
}
