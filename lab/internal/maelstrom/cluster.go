// Package maelstrom simulates the network, the clients and the services for nodes that speak the protocol of Jepsen's
// Maelstrom: one JSON object per line. It is a state machine without processes, clocks or locks. Package nodefleet is its
// I/O shell. A judge is a checker in Jepsen's terms: it decides whether the nodes' responses were correct.
//
//	protocol.go, names.go, topology.go   the line format, node names, and the neighbors offered to each node
//	cluster.go                           the nodes and their faults
//	network.go, clock.go                 messages between nodes, and the network's clock
//	service.go, store.go                 the services seq-kv, lin-kv and lww-kv
//	client.go, load.go, workload.go      the lab's requests, their timing and their content
//	specs.go, session.go, history.go     the list of workloads, a node's clients, and histories of operations
//	values.go, recognize.go, spans.go    broadcast: which node has which value, and which message delivered it
//	stable.go                            broadcast: stable latencies
//	answers.go, counter.go               the judges of echo, unique-ids and g-counter
//	kafka*.go, txn*.go, cycle.go         the clients and judges of kafka and txn-rw-register
//	gset.go, pncounter.go                the clients and judges of g-set and pn-counter
//	linkv*.go, progress.go               the clients and the judge of lin-kv
//	nemesis*.go, gates.go, traffic.go    faults that aim at Raft's leaders and elections
//	chronicle.go                         the record of all operations and faults
//	keys.go, final.go, findings.go       code that workloads share: key selection, final reads and anomaly counts
//	problems.go, crash.go                the messages about misbehaving nodes
//	loss.go, silence.go                  examples for a lost broadcast, and for a node that stops responding
//	example.go                           the smallest example of each anomaly, as reported by the judges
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

// Engine is the lab's name for the engine that runs Maelstrom nodes instead of hearsay peers.
const Engine = "node"

// MaxNodes is the maximum number of nodes. Each node needs two processes and its own buffers.
const MaxNodes = 100

// These event kinds occur only in a fleet of Maelstrom nodes.
const (
	Lacks   fleet.Kind = "lacks"   // a read at Peer lacks Message, which Peer had acknowledged or listed before
	Refused fleet.Kind = "refused" // Peer answered the broadcast of Message with an error, or not in time
	Problem fleet.Kind = "problem" // Reason is the text of a fleet.NodeProblem

	Service  fleet.Kind = "service"  // a service was used for the first time; Peer is its number and Reason is its name
	Answered fleet.Kind = "answered" // Peer responded with Reason: an echo, an ID, or a changed counter value
	Added    fleet.Kind = "added"    // Peer acknowledged an add; Count is the sum of all acknowledged adds
)

// Shell performs the I/O for a Cluster, which is a pure state machine. No method may block, or call the Cluster.
type Shell interface {
	// Write queues a line for a node's standard input. It reports false if MaxBacklog bytes are waiting there.
	Write(node int, line []byte) bool
	Queue(events ...fleet.Event)
}

// Tap observes every message. The arguments from and to identify a node, a service or a client by number. Name converts
// such a number to a name such as n0.
type Tap interface {
	Message(from, to int, kind, body string, now, due time.Time) (number uint64)
	ClientMessage(client string, from, to int, kind, body string, now time.Time) (number uint64)
	Arrived(number uint64, to int, now time.Time)
	Lost(number uint64, why string)
}

// Cluster holds the state of all nodes. Call Advance before any other method, to set the current time.
type Cluster struct {
	shell    Shell
	tap      Tap
	workload Workload
	spec     spec
	live     bool // a user chose the workload interactively, without a scenario
	topology Topology
	rng      *rand.Rand

	clock     clock
	nodes     []*node // the latest run of each node
	network   network
	services  []*service
	envelopes int // the number of messages that the lab has written
	report    fleet.NodeReport
	chronicle chronicle
	roles     roles
	nemesis   nemesis

	// These fields hold the clients' state.
	polling          bool // the lab sends reads of its own
	load             load
	sessions         []*session // The clients that take turns in the load.
	clientNames      int        // How many names the clients have used.
	finishing        bool       // The workload's final reads are in progress.
	atFirstOperation clock
	lastID           int            // the ID of the latest request
	lastMsgID        map[string]int // by client
	finalAfter       int            // reads with a higher ID began after ReadAll
	tallies          []*tally

	// These fields hold the workload's state.
	driver      driver // It is nil unless the workload has a history.
	consistency Consistency
	values      []*value
	invented    map[string]bool
	carriers    map[carrier]bool
	lastSpan    uint64
	spans       []*tracepb.ResourceSpans
	ids         map[idHash]idOrigin
	counter     counter
	progress    progress
}

// node is the state of one node process, from its start to its end. A restart creates a new node.
type node struct {
	fleet.Peer
	client
	port
	sender   sender
	holdings []holding           // The state of each broadcast value at this node. It is indexed like Cluster.values, but may be shorter.
	links    map[int]string      // the IDs of the reachable neighbors, by node number
	spans    *tracepb.ScopeSpans // this node's entry in Cluster.spans, or nil
	reading  reading
	glimpses map[string]glimpse // The value that the node last saw for each key of each key-value service.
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
		network:   network{gates: map[link]gate{}, held: map[link][]*flight{}},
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

// Check returns an error if a fault cannot be applied now.
func (c *Cluster) Check(f fleet.Fault) error {
	if err := f.Check(c.Peers()); err != nil || f.Kind != fleet.Start {
		return err
	}
	switch last := slices.Max(f.Peers); {
	case len(c.nodes) > 0 && last > len(c.nodes):
		return fleet.Cannot("the init message fixed the number of nodes at %d, so none can be added: restart the lab with more peers", len(c.nodes))
	case last > MaxNodes:
		return fleet.Cannot("the lab runs at most %d nodes: ask for fewer peers", MaxNodes)
	}
	return nil
}

// Do applies a fault that has passed Check. The shell applies the fault's effect on the processes.
func (c *Cluster) Do(f fleet.Fault) {
	did := fleet.Did(c.Now(), f)
	did.Reason = FaultText(f)
	c.shell.Queue(did)
	c.network.faults = c.network.faults.With(f)
	c.restartProgress()
	isFirstStart := len(c.nodes) == 0
	if isFirstStart {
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
	switch {
	case isFirstStart:
	case f.Kind == fleet.Start:
		c.logFault(did.Reason, f.Peers)
	default:
		c.logFault(did.Reason, nil)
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
	n := &node{sender: newSender(), links: map[int]string{}, glimpses: map[string]glimpse{}}
	n.Peer = fleet.Peer{Number: number, Name: Name(number), ID: id, Run: run, Alive: true, Started: c.Now(), Rootless: true}
	c.nodes[number-1] = n
	c.emit(n, fleet.Event{Kind: fleet.Started, Far: id})
	c.sendInit(n)
}

// Ended handles a process that exited without an injected fault. The arguments are its exit status and the last lines of its
// standard error.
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

// mayBeUnhandled reports whether the node may lack a handler for its oldest pending request, because it was written for
// another workload.
func (c *Cluster) mayBeUnhandled(n *node) bool {
	request := n.awaited()
	if c.workload == Broadcast {
		return request == typeTopology
	}
	return request != "" && request != typeInit && !c.tally(request).succeeded && n.lines == n.pending[0].lines
}

// abandon ends a node because of a problem. The shell kills the process of every node that is not alive.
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

// relink emits LinkUp and LinkDown events, so that the web page can draw the nodes like a mesh. An edge of the topology
// counts as up while both nodes run and no partition separates them.
func (c *Cluster) relink() {
	for _, n := range c.nodes {
		for _, number := range c.topology.neighbors(n.Number, len(c.nodes)) {
			far := c.nodes[number-1]
			passable := far.Alive && c.connected(n.Number, number)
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
