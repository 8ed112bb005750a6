package maelstrom

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/lab/fleet"
)

const (
	// answerWithin is how long a node may take for a broadcast or a read. It counts the network's time, since the node may
	// need other nodes for its answer.
	answerWithin = 5 * time.Second
	// readEvery is how often a node that gets messages is read. A read lists all values, so it takes readPerValue for each.
	readEvery    = 100 * time.Millisecond
	readPerValue = 200 * time.Microsecond
	// maxIdle is how often the time between reads doubles at a node that gets nothing. Many nodes log each request.
	maxIdle = 6
	// swampedLines is how many lines a node writes while a request is overdue, for the cause to be a storm. On a slow machine a
	// storm never reaches stormRate.
	swampedLines = 200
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

	readAt    time.Time // when it was last asked to read, by the wall clock
	idle      int       // reads since it last got a message or a value
	wantRead  int       // a read with a higher ID than this is wanted at once; 0 if none is
	readSince time.Time // since when the lab has waited for a valid read_ok; or zero
}

type request struct {
	id    int
	kind  string
	at    time.Time
	since time.Time   // the same, by Cluster.awake
	lines int         // that the node had written by then
	value *value      // of a broadcast
	done  func(error) // likewise
}

// awaited is the type of the oldest request that the node has not answered, or empty.
func (cl *client) awaited() string {
	if len(cl.pending) == 0 {
		return ""
	}
	return cl.pending[0].kind
}

func (cl *client) awaits(kind string) bool {
	return slices.ContainsFunc(cl.pending, func(r *request) bool { return r.kind == kind })
}

func (c *Cluster) ask(n *node, body labBody) *request {
	c.lastID++
	body.MsgID = c.lastID
	r := &request{id: c.lastID, kind: body.Type, at: c.Now(), since: c.awake(), lines: n.lines}
	n.pending = append(n.pending, r)
	c.write(n, encode(clientName, n.Name, body))
	return r
}

func (c *Cluster) sendInit(n *node) {
	var names []string
	for i := range c.nodes {
		names = append(names, Name(i+1))
	}
	c.ask(n, labBody{Type: typeInit, NodeID: n.Name, NodeIDs: names})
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
	c.ask(n, labBody{Type: typeTopology, Topology: topology})
}

// Started returns nil once a node has answered init and topology. Otherwise it returns ErrStarting, or why it never will.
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

// Broadcast gives a new value to a node. Label is for people, and may be empty. Done is called once, with the answer.
func (c *Cluster) Broadcast(number int, label string, done func(error)) (fleet.Published, error) {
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
	if len(c.values) == maxValues {
		c.complain(n, tooManyValues())
		return fleet.Published{}, tooManyValues().of(n)
	}
	v := c.newValue(n, label)
	r := c.ask(n, labBody{Type: typeBroadcast, Message: v.number()})
	r.value = v
	r.done = done
	for _, each := range c.nodes {
		each.debt -= float64(stormCredit * len(c.nodes))
	}
	return fleet.Published{ID: v.message.ID, TraceID: v.message.TraceID, Seq: v.message.Seq}, nil
}

// answered takes a line for the client, and reports whether a request was waiting for it.
func (c *Cluster) answered(n *node, l *Line) bool {
	id, _ := integer(l.body["in_reply_to"]) // no request has the ID 0
	i := slices.IndexFunc(n.pending, func(r *request) bool { return r.id == id })
	if i < 0 {
		return false
	}
	r := n.pending[i]
	n.pending = slices.Delete(n.pending, i, i+1)
	switch {
	case n.givenUp:
		c.abandon(n, notFlushed(r.kind))
	case l.kind == "error":
		code, _ := integer(l.body["code"]) // 0 promises nothing
		if r.value != nil {
			r.value.void = definite(code)
			c.report.Refused++
		}
		c.fail(n, r, rejected(r.kind, code, l.body.text("text")))
	case l.kind != r.kind+"_ok":
		c.fail(n, r, wrongType(r.kind, l.kind))
	case r.kind == typeInit:
		c.sendTopology(n)
	case r.kind == typeTopology:
		n.ready = true
		n.open = true
		c.release(n)
	case r.kind == typeBroadcast:
		n.holding(r.value.index).expectedAfter = c.lastID
		n.idle = 0
		r.done(nil)
	case !l.listed:
		c.fail(n, r, noList(l.rawBody))
	default:
		n.readSince = time.Time{}
		if r.id > n.wantRead {
			n.wantRead = 0
		}
		c.compare(n, r, l)
	}
	return true
}

// strayReply takes a line for the client that no request waits for. A late or a second answer does no harm.
func (c *Cluster) strayReply(n *node, l *Line) {
	id, _ := integer(l.body["in_reply_to"])
	if id < 1 || id > c.lastID {
		c.complain(n, noRequest(l.rawBody))
	}
}

func (c *Cluster) fail(n *node, r *request, p problem) {
	if !n.ready {
		c.abandon(n, p)
		return
	}
	// A storm holds up the answers of all nodes.
	if !c.storming() || p.kind != kindSilent {
		c.complain(n, p)
	}
	c.refuse(n, r, p.of(n))
}

// refuse ends a request without an acknowledgement.
func (c *Cluster) refuse(n *node, r *request, why error) {
	if r.value != nil {
		c.emit(n, fleet.Event{Kind: Refused, Message: &r.value.message})
		r.done(why)
	}
}

// Poll sends the reads that are due, and gives up requests that are overdue. Call it several times in readEvery.
func (c *Cluster) Poll() {
	every := max(readEvery, readPerValue*time.Duration(len(c.values)))
	for _, n := range c.nodes {
		if !n.Alive || n.Paused || !n.ready {
			continue
		}
		c.expire(n)
		wait := max(every, readEvery<<n.idle)
		if n.wantRead > 0 {
			wait = readEvery
		}
		if !n.awaits(typeRead) && c.clock.wall.Sub(n.readAt) >= wait {
			c.read(n)
		}
	}
}

func (c *Cluster) read(n *node) {
	c.ask(n, labBody{Type: typeRead})
	n.readAt = c.clock.wall
	n.idle = min(n.idle+1, maxIdle)
	if n.readSince.IsZero() {
		n.readSince = c.awake()
	}
}

func (c *Cluster) expire(n *node) {
	overdue := func(since time.Time) bool { return c.awake().Sub(later(since, n.resumed)) > answerWithin }
	if !n.readSince.IsZero() && overdue(n.readSince) && !n.awaits(typeRead) {
		c.complain(n, unreadable())
		n.readSince = time.Time{}
	}
	for len(n.pending) > 0 && overdue(n.pending[0].since) {
		r := n.pending[0]
		n.pending = n.pending[1:]
		n.readSince = time.Time{} // one sentence is enough
		c.fail(n, r, c.stormOr(n, r, silent(r.kind)))
	}
}

// stormOr returns a storm as the cause if the node has written much since a request, and otherwise p.
func (c *Cluster) stormOr(n *node, r *request, p problem) problem {
	lines := n.lines - r.lines
	if lines < swampedLines {
		return p
	}
	c.network.stormedAt = c.clock.wall
	return swamped(r.kind, lines)
}

// ReadAll asks for a new read of each node. Busy says when that is over.
func (c *Cluster) ReadAll() {
	for _, n := range c.nodes {
		n.wantRead = c.lastID
	}
}

// Busy reports whether a running node has yet to answer a broadcast, or the read of ReadAll. If it never
// does, the cluster is soon Broken.
func (c *Cluster) Busy() bool {
	return slices.ContainsFunc(c.nodes, func(n *node) bool {
		return n.Alive && !n.Paused && n.ready && (n.wantRead > 0 || n.awaits(typeBroadcast))
	})
}
