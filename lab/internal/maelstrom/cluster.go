// Package maelstrom is the network, the clients and the services of nodes that speak the protocol of Jepsen's Maelstrom: one JSON
// object to a line. It is a state machine without processes, clocks or locks. Package nodefleet is its shell.
//
//	protocol.go, names.go, topology.go   what the lines are, what nodes are called, and which neighbors they are offered
//	cluster.go                           the nodes, and the faults that hit them
//	network.go, clock.go                 messages between nodes, and the time by which they travel
//	service.go, store.go                 seq-kv, lin-kv and lww-kv
//	client.go, load.go, workload.go      the lab's requests, when clients make them, and what they ask
//	specs.go, session.go, history.go     the list of workloads, the clients of a node, and operations that form a history
//	values.go, recognize.go, spans.go    broadcast: which node has which value, and by which message
//	stable.go, answers.go, counter.go    broadcast's stable latencies, and the judges of the other workloads
//	kafka*.go, txn*.go, cycle.go         the clients and judges of logs and of transactions
//	gset.go, pncounter.go                the clients and judges of g-set and pn-counter
//	keys.go, final.go, findings.go       what those share: the choice of keys, the final reads, and the count of anomalies
//	problems.go, crash.go                the sentences for nodes that misbehave
//	linkv.go, linkv_judge.go             the clients and the judge of lin-kv
//	loss.go, silence.go                  the examples of a lost broadcast, and of a node that stops answering
//	example.go                           the smallest example of an anomaly, which each judge hands over
package maelstrom

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/core/wire"
	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// Engine is the name of a fleet of such nodes.
const Engine = "node"

// MaxNodes is how many nodes there can be. Each is two processes, and has buffers of its own.
const MaxNodes = 100

// Events that only such a fleet has.
const (
	Lacks   fleet.Kind = "lacks"   // a read of Peer lacks Message, which it had acknowledged or listed
	Refused fleet.Kind = "refused" // Peer answered the broadcast of Message with an error, or not in time
	Problem fleet.Kind = "problem" // Reason is the text of a fleet.NodeProblem

	Service  fleet.Kind = "service"  // a node has first used the service with the number Peer, whose name is Reason
	Answered fleet.Kind = "answered" // Peer has answered with Reason: an echo, an ID, or a counter that differs from its last one
	Added    fleet.Kind = "added"    // Peer has acknowledged an add; Count is the sum of all those
)

// Shell carries out what a Cluster decides. No method may block, or call the Cluster.
type Shell interface {
	// Write queues a line for a node's standard input. It reports false if MaxBacklog bytes are waiting there.
	Write(node int, line []byte) bool
	Queue(events ...fleet.Event)
}

// Tap sees each message. Its ends are the numbers that Name takes.
type Tap interface {
	Message(from, to int, kind, body string, now, due time.Time) (number uint64)
	Arrived(number uint64, to int, now time.Time)
	Lost(number uint64, why string)
}

// Cluster is all nodes. Call Advance before any other method, so that it knows the time.
type Cluster struct {
	shell    Shell
	tap      Tap
	workload Workload
	spec     spec
	live     bool // the workload is not a scenario's
	topology Topology
	rng      *rand.Rand

	clock     clock
	nodes     []*node // the newest run of each
	network   network
	services  []*service
	envelopes int // that the lab has written
	report    fleet.NodeReport

	// Of the clients.
	polling          bool // the lab sends reads of its own
	load             load
	sessions         []*session // The clients that take turns in the load.
	clientNames      int        // How many names the clients have used.
	finishing        bool       // The driver is making its final operations.
	atFirstOperation clock
	lastID           int            // of their requests
	lastMsgID        map[string]int // by client
	finalAfter       int            // reads with a higher ID began after ReadAll
	tallies          []*tally

	// Of the workloads.
	driver      driver // It is nil unless the workload has a history.
	consistency Consistency
	values      []*value
	invented    map[string]bool
	carriers    map[carrier]bool
	lastSpan    uint64
	spans       []*tracepb.ResourceSpans
	ids         map[idHash]idOrigin
	counter     counter
}

// node is one run of a node.
type node struct {
	fleet.Peer
	client
	port
	holdings []holding           // by value; it may be shorter than Cluster.values
	links    map[int]string      // the IDs of the neighbors that it can reach, by their numbers
	spans    *tracepb.ScopeSpans // its part of Cluster.spans, or nil
	reading  reading
	glimpses map[string]glimpse // by key and service
}

// New returns a cluster without nodes. Only broadcast has a topology.
func New(now time.Time, workload Workload, topology Topology, seed uint64, shell Shell, tap Tap) *Cluster {
	if workload != Broadcast {
		topology = "total"
	}
	c := &Cluster{
		spec:  workload.spec(),
		shell: shell, tap: tap, workload: workload, topology: topology, rng: rand.New(rand.NewPCG(seed, 0)),
		clock:     clock{wall: now, now: now, pace: fleet.Pace{Speed: 1}},
		services:  newServices(seed),
		report:    fleet.NodeReport{Workload: string(workload), Topology: string(topology), Types: map[string]int{}},
		polling:   true,
		load:      load{rng: rand.New(rand.NewPCG(seed, 1))},
		lastMsgID: map[string]int{},
		invented:  map[string]bool{},
		carriers:  map[carrier]bool{},
		ids:       map[idHash]idOrigin{},
	}
	if c.spec.newDriver != nil {
		c.driver = c.spec.newDriver(c)
	}
	return c
}

// Peers are the nodes, in the order of their numbers.
func (c *Cluster) Peers() []fleet.Peer {
	peers := make([]fleet.Peer, len(c.nodes))
	for i, n := range c.nodes {
		peers[i] = n.Peer
	}
	return peers
}

// Report returns a copy of the counters and the problems.
func (c *Cluster) Report() fleet.NodeReport {
	r := c.report
	r.Types = maps.Clone(r.Types)
	r.Problems = append([]fleet.NodeProblem{}, r.Problems...)
	r.Examples = slices.Clone(r.Examples)
	for _, n := range c.nodes {
		r.Names = append(r.Names, n.Name)
	}
	r.Broadcasts = len(c.values)
	r.Invented = len(c.invented)
	r.PerBroadcast = -1
	r.PerOperation = -1
	if r.Broadcasts > 0 {
		r.PerBroadcast = quantity.Round3(float64(r.Messages) / float64(r.Broadcasts))
	}
	if r.Operations > 0 {
		r.StalledMS = quantity.MS(c.clock.stalled - c.atFirstOperation.stalled)
		r.ElapsedMS = quantity.MS(c.Now().Sub(c.atFirstOperation.now))
	}
	if r.Operations > 0 && !c.polling {
		r.PerOperation = quantity.Round3(float64(r.Messages) / float64(r.Operations))
		r.Stable = c.stableLatencies()
	}
	for _, s := range c.services {
		if s.Requests > 0 {
			r.Services = append(r.Services, s.NodeService)
		}
	}
	return r
}

// Check says why a fault cannot be made now.
func (c *Cluster) Check(f fleet.Fault) error {
	if err := f.Check(c.Peers()); err != nil || f.Kind != fleet.Start {
		return err
	}
	switch last := slices.Max(f.Peers); {
	case len(c.nodes) > 0 && last > len(c.nodes):
		return fleet.Cannot("init has told each node that there are %d, so none can be added: start the lab with more peers", len(c.nodes))
	case last > MaxNodes:
		return fleet.Cannot("the lab runs at most %d nodes: ask for fewer peers", MaxNodes)
	}
	return nil
}

// Do makes a fault that has passed Check. The shell does its part to the processes.
func (c *Cluster) Do(f fleet.Fault) {
	did := fleet.Did(c.Now(), f)
	did.Reason = FaultText(f)
	c.shell.Queue(did)
	c.network.faults = c.network.faults.With(f)
	if len(c.nodes) == 0 {
		c.nodes = make([]*node, len(f.Peers))
		c.addSessions(1)
	}
	for _, number := range f.Peers {
		n := c.nodes[number-1]
		switch f.Kind {
		case fleet.Start:
			c.start(number)
		case fleet.Kill, fleet.Stop:
			c.end(n, string(f.Kind))
		case fleet.Pause:
			n.Paused = true
			c.emit(n, fleet.Event{Kind: fleet.Paused})
		case fleet.Resume:
			n.Paused = false
			n.resumed = c.awake()
			c.emit(n, fleet.Event{Kind: fleet.Resumed})
			c.release(n)
		}
	}
	c.relink()
}

func (c *Cluster) start(number int) {
	run := 1
	if before := c.nodes[number-1]; before != nil {
		run = before.Run + 1
		c.counter.restarted = c.counter.sum > 0
	}
	id := fmt.Sprintf("%04x%0*x", number, wire.IDLen-4, run)
	n := &node{links: map[int]string{}, glimpses: map[string]glimpse{}}
	n.Peer = fleet.Peer{Number: number, Name: Name(number), ID: id, Run: run, Alive: true, Started: c.Now(), Rootless: true}
	c.nodes[number-1] = n
	c.emit(n, fleet.Event{Kind: fleet.Started, Far: id})
	c.sendInit(n)
}

// Ended takes the end of a process that no fault has ended. Status is its exit status, and stderr its last lines there.
func (c *Cluster) Ended(number int, status string, stderr []string) {
	n := c.nodes[number-1]
	if !n.Alive {
		return
	}
	request := n.awaited()
	p := crashed(request, status, stderr)
	if n.givenUp {
		p = silentAtStart(request, stderr)
	}
	switch {
	case n.clue != "":
		p.text += "; " + n.clue
	case c.mayBeUnhandled(n):
		p.text += "; " + c.ifUnhandled(request)
	}
	c.abandon(n, p)
}

// mayBeUnhandled reports whether a node's oldest request is the first that a node for another workload would not know.
func (c *Cluster) mayBeUnhandled(n *node) bool {
	request := n.awaited()
	if c.workload == Broadcast {
		return request == typeTopology
	}
	return request != "" && request != typeInit && !c.tally(request).succeeded && n.lines == n.pending[0].lines
}

// abandon ends a node for a problem. The shell kills the process of each node that is not alive.
func (c *Cluster) abandon(n *node, p problem) {
	c.complain(n, p)
	n.failure = p.of(n)
	c.end(n, p.kind)
	c.relink()
}

func (c *Cluster) end(n *node, how string) {
	n.Alive = false
	n.Paused = false
	c.emit(n, fleet.Event{Kind: fleet.Ended, Reason: how})
	for _, r := range n.pending {
		c.refuse(n, r, fmt.Errorf("%s ended before it answered", n.Name))
	}
	n.pending = nil
	n.holdings = nil
	c.release(n)
}

func (c *Cluster) emit(n *node, e fleet.Event) {
	if e.At.IsZero() {
		e.At = c.Now()
	}
	e.Peer = n.Number
	e.Run = n.Run
	c.shell.Queue(e)
}

// relink reports the edges of the topology as links, as long as messages can pass there.
func (c *Cluster) relink() {
	for _, n := range c.nodes {
		for _, number := range c.topology.neighbors(n.Number, len(c.nodes)) {
			far := c.nodes[number-1]
			passable := far.Alive && !c.network.faults.Apart(n.Number, number)
			id, linked := n.links[number]
			switch {
			case !n.Alive:
			case linked && !passable:
				delete(n.links, number)
				c.emit(n, fleet.Event{Kind: fleet.LinkDown, Far: id, Reason: "fault"})
			case passable && !linked:
				n.links[number] = far.ID
				c.emit(n, fleet.Event{Kind: fleet.LinkUp, Far: far.ID})
				c.emit(n, fleet.Event{Kind: fleet.LinkEager, Far: far.ID})
			}
		}
	}
}
