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
	// answerWithin is how long a node may take for a request, as in Maelstrom. It counts the network's time, since the node may
	// need other nodes for its answer.
	answerWithin = 5 * time.Second
	// readEvery is how often a node that gets messages is read. A read lists all values, so it takes readPerValue for each.
	readEvery    = 100 * time.Millisecond
	readPerValue = 200 * time.Microsecond
	// maxIdle is how often the time between reads doubles at a node that gets nothing. Many nodes log each request.
	maxIdle = 6
	// swampedLines is how many lines a node writes while a request is overdue, for a storm to be a likely cause. On a slow machine
	// a storm never reaches stormRate.
	swampedLines = 200
	// readTries is how many reads may fail after ReadAll, one in each retryEvery. Then the node cannot be judged.
	readTries  = 3
	retryEvery = time.Second
)

// ErrStarting says that a node has not answered init and topology yet.
var ErrStarting = errors.New("the node is still starting")

// client is the lab's conversation with one node.
type client struct {
	pending []*request
	ready   bool      // it has answered init and topology
	givenUp bool      // it has not in time, and its input is closed
	failure error     // why it has ended by itself
	resumed time.Time // a pause does not count against it
	clue    string    // what a service has answered since the node's last line, if that can explain a crash or a silence

	silence  silence
	lastRead fleet.NodeOperation // The last read of a broadcast node that was answered. It has no text.

	readAt      time.Time // when it was last asked to read, by the wall clock
	idle        int       // reads since it last got a message or a value
	wantRead    int       // a read with a higher ID than this is wanted at once; 0 if none is
	failedReads int       // since a read is wanted
	shownAt     time.Time // when its last echo or ID became an event
}

type request struct {
	labBody
	session   *session
	client    string     // The session's name when the request was sent.
	op        *operation // It is nil unless the workload has a history.
	call      call       // It is zero unless the workload has a history.
	id        int        // it grows with each request of any client
	operation bool       // it is not init, topology or one of the lab's own reads
	at        time.Time
	since     time.Time                      // the same, by Cluster.awake
	lines     int                            // that the node had written by then
	value     *value                         // of a broadcast
	keys      []string                       // that the node has read in seq-kv for this read, as excerpts
	stray     *problem                       // of a line that would be its answer, but for in_reply_to
	done      func(answer string, err error) // nil if no caller waits
}

func (r *request) end(answer string, err error) {
	if r.done != nil {
		r.done(answer, err)
	}
}

// running reports whether a node can take requests.
func (n *node) running() bool { return n.Alive && !n.Paused && n.ready }

// awaited is the type of the oldest request that the node has not answered, or empty.
func (cl *client) awaited() string {
	if len(cl.pending) == 0 {
		return ""
	}
	return cl.pending[0].Type
}

func (cl *client) awaits(kind string) bool {
	return slices.ContainsFunc(cl.pending, func(r *request) bool { return r.Type == kind })
}

// ask sends a request that belongs to no history.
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
	number := c.tap.Message(Client, n.Number, body.Type, shown(text), c.Now(), c.Now())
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

// Started returns nil once a node has answered init and, for broadcast, topology. Otherwise it returns ErrStarting, or why it never will.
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

// GiveUp says that a node has had its time to start. The shell then closes its input: what it writes as it exits shows
// whether it had an answer in its buffer.
func (c *Cluster) GiveUp(number int) { c.nodes[number-1].givenUp = true }

// Request sends a node the workload's request that is no read. Text is a broadcast's label, an echo, or an add's delta. Done is
// called once. Its answer is a sentence; a broadcast has none, and only a broadcast is Published.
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

// take removes the request that a line answers, and returns it with the node that was asked. Another node may answer for that.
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

// answered takes a line for a client, and reports whether a request was waiting for it.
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
		code, _ := integer(l.body["code"]) // 0 promises nothing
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
	if r.operation {
		c.report.Succeeded++
	}
	if r.Type == typeRead && r.id > n.wantRead {
		n.wantRead = 0
	}
	r.end(c.judge(n, r, l))
}

// strayReply takes a line for a client that no request waits for. A late or a second answer does no harm.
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

// fail takes a request without a valid answer. As in Maelstrom, its result is unknown, and the run goes on.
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
	// A storm holds up the answers of all nodes.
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

// Poll sends the reads that are due, and gives up requests that are overdue. Call it several times in readEvery.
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

// ReadAll asks for a new read of each node. Busy says when that is over.
func (c *Cluster) ReadAll() {
	if !c.spec.finalReads {
		return
	}
	if c.driver != nil {
		_, c.finishing = c.driver.(finisher)
		return
	}
	c.finalAfter = c.lastID
	for _, n := range c.nodes {
		n.wantRead = c.lastID
		n.failedReads = 0
	}
}

// Busy reports whether the clients are at work, or a running node has yet to answer an operation or the read of ReadAll.
func (c *Cluster) Busy() bool {
	return c.loading() || c.finishing || slices.ContainsFunc(c.nodes, func(n *node) bool { return n.running() && (n.wantRead > 0 || n.operating()) })
}
