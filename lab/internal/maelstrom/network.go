package maelstrom

import (
	"cmp"
	"container/heap"
	"fmt"
	"strings"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

const (
	// MaxBacklog limits the bytes that one node has in flight, and the bytes queued for one node. Further messages are
	// dropped.
	MaxBacklog = 2 * MaxLine
	// messageCost and valueCost are the memory overhead, in bytes, of a message and of each value in it.
	messageCost = 200
	valueCost   = 40
	// maxShown is how many bytes of a body the Tap gets.
	maxShown = 4096
	// maxTypes is how many message types are counted separately. Further types count as otherTypes. maxTypeLength limits a
	// type's name.
	maxTypes      = 32
	maxTypeLength = 40
	otherTypes    = "(other)"
	// slowHop is the latency of a hop while the network is paused or slowed down. Without it, no message would ever be
	// visible in flight.
	slowHop = time.Millisecond
)

// These constants define a token bucket for the lines that a node writes: stormRate lines per second, with a burst of
// stormBurst. Each client operation raises the allowance by stormCredit lines for each node in the cluster. That is
// twice what a node needs to send the value to every other node and to acknowledge it. A node that exceeds the limit is
// reported as causing a message storm.
const (
	stormRate   = 1000
	stormBurst  = 5000
	stormCredit = 4
	stormBytes  = 16 << 10 // a long line counts as one more line per stormBytes
)

// The lab warns of a message storm if all nodes together send maxFruitless messages within fruitlessWithin, and no node
// gains a broadcast value. This catches a storm among many nodes on few cores, where no single node reaches the rate
// limit stormRate.
const (
	maxFruitless    = 20_000
	fruitlessWithin = 20 * time.Second
)

type network struct {
	fruitless      int       // messages since the last delivery
	fruitlessSince time.Time // by the wall clock

	faults fleet.Network
	flying flights
	gates  map[link]gate      // The links that the nemesis has cut or holds.
	held   map[link][]*flight // The messages that wait at those links.
	// The arrival time, before any injected delay, of the last message sent while the network was paused or slowed.
	lastSlow  time.Time
	stormedAt time.Time // when a storm was last seen, by the wall clock
}

// port is a node's state in the network.
type port struct {
	open        bool      // the node receives messages, because it has answered topology or sent a message
	parked      []*flight // messages that arrived while the node was paused or not open
	parkedBytes int
	flyingBytes int
	debt        float64   // how many lines the node is ahead of its rate limit
	debtAt      time.Time // when debt was last updated, by the wall clock
	lines       int       // the number of lines that the node has written, excluding responses to clients
	cutOff      bool      // a partition has dropped a message to the node
}

// flight is a message between nodes, or between a node and a service.
type flight struct {
	number    uint64 // the number that the Tap assigned
	from      *node  // the sender, or the node that a service answers
	src, to   int
	request   object // the body, if it is for a service
	kind      string
	line      []byte
	carries   []cargo
	sent, due time.Time
	lost      bool
}

func (m *flight) ofService() bool { return max(m.src, m.to) >= firstService }

func (m *flight) size() int { return len(m.line) + messageCost + valueCost*len(m.carries) }

// Receive processes a line that a node wrote. It reports false during a message storm, and the shell should then read that
// node slowly.
func (c *Cluster) Receive(number int, l *Line) bool {
	n := c.nodes[number-1]
	n.clue = ""
	switch {
	case !n.Alive:
	case l.flaw != nil && (l.flaw.kind == kindEndless || n.givenUp):
		c.abandon(n, *l.flaw)
	case l.flaw == nil && IsClient(l.dest) && c.answered(n, l):
	case !c.admit(n, l):
		c.excess(n, l)
		return false
	default:
		c.route(n, l)
	}
	return true
}

// route processes a line that does not answer a pending request.
func (c *Cluster) route(n *node, l *Line) {
	switch {
	case l.flaw != nil:
		c.complain(n, *l.flaw)
	case IsClient(l.dest):
		c.strayReply(n, l)
	case c.named(l.src) == nil && !IsClient(l.src):
		c.complain(n, unknownSource(l.src))
	case c.numberOf(l.dest) == 0:
		c.bounce(n, l)
	default:
		c.send(n, c.numberOf(l.dest), l)
	}
}

// admit reports whether a line is within the node's rate limit.
func (c *Cluster) admit(n *node, l *Line) bool {
	n.lines++
	// Retries across a partition reach no node, so they cannot cause a storm at any rate.
	if to := c.named(l.dest); to != nil && l.flaw == nil && c.drops(link{n.Number, to.Number}) {
		return true
	}
	n.debt = max(0, n.debt-stormRate*c.clock.wall.Sub(n.debtAt).Seconds())
	n.debtAt = c.clock.wall
	// A node may send all values again, one by one, when a neighbor is back.
	if n.debt < float64(stormBurst+stormCredit*len(c.values)) {
		n.debt += float64(1 + len(l.raw)/stormBytes)
		return true
	}
	return false
}

// excess processes a line that exceeds the node's rate limit.
func (c *Cluster) excess(n *node, l *Line) {
	// The real Maelstrom has no rate limit. In a run that imitates it (no periodic reads by the lab), excess lines are
	// therefore still delivered. Otherwise the same node would pass on a slow host and fail on a fast one.
	if !c.polling {
		c.complain(n, readSlowly(l.raw))
		c.route(n, l)
		return
	}
	if to := c.numberOf(l.dest); to != 0 && l.flaw == nil {
		c.count(l.kind, len(l.raw))
		c.report.Dropped++
		c.tap.Lost(c.tapLine(n, to, l), "its sender exceeded the rate limit")
	}
	if c.Pace().Slowed() {
		c.complain(n, timersRunOn())
		return
	}
	c.network.stormedAt = c.clock.wall
	c.complain(n, storm(l.raw))
}

func (c *Cluster) storming() bool { return c.clock.wall.Sub(c.network.stormedAt) < 2*answerWithin }

func (c *Cluster) bounce(n *node, l *Line) {
	c.complain(n, unknownDest(l.dest, len(c.nodes)))
	c.tap.Lost(c.tapLine(n, Client, l), "there is no "+quote(l.dest))
	if id := l.body["msg_id"]; id != nil {
		body := errorBody(codeNodeNotFound, "the lab has no such node")
		body.InReplyTo = id
		c.write(n, c.envelop(l.dest, n.Name, body.encode()))
	}
}

// tapLine reports a line to the Tap that does not travel through the simulated network.
func (c *Cluster) tapLine(from *node, to int, l *Line) uint64 {
	if to == Client {
		dest := strings.Clone(quantity.Cut(l.dest, maxTypeLength))
		return c.tap.ClientMessage(dest, from.Number, to, typeName(l.kind), shown(l.rawBody), c.Now())
	}
	return c.tap.Message(from.Number, to, typeName(l.kind), shown(l.rawBody), c.Now(), c.Now())
}

// typeName returns a message type in a form that is safe to display.
func typeName(kind string) string {
	kind = cmp.Or(strings.Clone(quantity.Cut(kind, maxTypeLength)), "(no type)")
	// Users filter by a comma-separated list of types, so a type must not contain a comma.
	return strings.ReplaceAll(kind, ",", ";")
}

// count counts a message, and returns the type under which it was counted.
func (c *Cluster) count(kind string, bytes int) string {
	kind = typeName(kind)
	if c.report.Types[kind] == 0 && len(c.report.Types) >= maxTypes {
		kind = otherTypes
	}
	c.report.Types[kind]++
	c.report.Messages++
	c.report.Bytes += bytes
	return kind
}

func (c *Cluster) send(from *node, to int, l *Line) {
	m := &flight{from: from, src: from.Number, to: to, kind: c.count(l.kind, len(l.raw)), line: c.envelop(l.src, l.dest, l.rawBody)}
	switch {
	case m.ofService():
		m.request = l.body
		c.announce(to)
	case c.workload == Broadcast:
		m.carries = from.load(c.valuesIn(m.kind, l.found))
		c.countFruitless(from, l)
	}
	if !m.ofService() && m.src != m.to {
		c.observe(m, l)
	}
	c.launch(m, l.rawBody)
	// The sender may wait for a reply before it answers init or topology, so let it receive messages now.
	if !from.open {
		from.open = true
		c.release(from)
	}
	c.Advance(c.clock.wall)
}

// launch sends a message into the network.
func (c *Cluster) launch(m *flight, body []byte) {
	from := m.from
	m.sent = c.Now()
	m.due = c.due(from)
	m.number = c.tap.Message(m.src, m.to, m.kind, shown(body), m.sent, m.due)
	if from.flyingBytes+m.size() > MaxBacklog {
		c.complain(from, tooMuchUnderWay())
		c.drop(m, from.Name+" has too many bytes in flight")
		return
	}
	m.lost = m.src != m.to && !m.ofService() && c.rng.Float64() < float64(c.network.faults.Loss[from.Number])
	from.flyingBytes += m.size()
	heap.Push(&c.network.flying, m)
}

func (c *Cluster) countFruitless(from *node, l *Line) {
	net := &c.network
	if net.fruitless == 0 || c.clock.wall.Sub(net.fruitlessSince) > fruitlessWithin {
		net.fruitless = 0
		net.fruitlessSince = c.clock.wall
	}
	net.fruitless++
	if net.fruitless == maxFruitless && !c.storming() && !c.Pace().Slowed() {
		c.complain(from, fruitless(l.rawBody))
	}
}

func shown(body []byte) string {
	if len(body) <= maxShown {
		return string(body)
	}
	return fmt.Sprintf("%s… (%d bytes in all)", body[:maxShown], len(body))
}

// due returns the arrival time of a message that a node sends now.
func (c *Cluster) due(from *node) time.Time {
	at := c.Now()
	if c.Pace().Slowed() {
		// Give each message a distinct arrival time, so that one step delivers one message.
		at = later(at.Add(slowHop), c.network.lastSlow.Add(time.Microsecond))
		c.network.lastSlow = at
	}
	// Only an injected delay may let this message overtake one that was sent while the network was paused.
	at = later(at, c.network.lastSlow)
	delay := c.network.faults.Delay[from.Number]
	jitter := time.Duration(c.rng.Int64N(int64(2*delay.By)+1)) - delay.By
	return at.Add(max(0, delay.Mean+jitter))
}

// Step advances the network's time to the next message, and delivers it. It reports false if no message is in flight.
func (c *Cluster) Step() bool {
	if len(c.network.flying) == 0 {
		return false
	}
	m := heap.Pop(&c.network.flying).(*flight)
	m.from.flyingBytes -= m.size()
	c.clock.now = later(c.Now(), m.due)
	c.arrive(m)
	return true
}

// arrive handles a message that has reached the end of its link.
func (c *Cluster) arrive(m *flight) {
	switch {
	case m.lost:
		c.drop(m, "the lab injected message loss")
	case m.request != nil:
		c.tap.Arrived(m.number, m.to, c.Now())
		c.serve(m)
	case !m.ofService() && c.drops(m.link()):
		c.nodes[m.to-1].cutOff = true
		c.drop(m, "the network is cut")
	case c.network.gates[m.link()] == gateHeld:
		m.from.flyingBytes += m.size()
		c.network.held[m.link()] = append(c.network.held[m.link()], m)
	default:
		c.deliver(m)
	}
}

func (c *Cluster) deliver(m *flight) {
	to := c.nodes[m.to-1]
	waits := to.Paused || !to.open
	switch {
	case !to.Alive:
		c.drop(m, to.Name+" is down")
	case waits && to.parkedBytes+m.size() > MaxBacklog:
		c.complain(to, tooMuchParked())
		c.drop(m, "too much waits for "+to.Name)
	case waits:
		to.parked = append(to.parked, m)
		to.parkedBytes += m.size()
	case !c.write(to, m.line):
		c.drop(m, to.Name+" does not read its input")
	default:
		c.tap.Arrived(m.number, m.to, c.Now())
		c.unload(to, m)
		// Poll this node more often, because it may have a new value. Other traffic is ignored, because the lab's reads
		// may themselves cause it.
		if c.workload == Broadcast && !m.ofService() {
			to.idle = 0
		}
	}
}

// release delivers the messages that were held back while a node was paused or still starting. It drops them if the
// node has ended.
func (c *Cluster) release(n *node) {
	parked := n.parked
	n.parked = nil
	n.parkedBytes = 0
	for _, m := range parked {
		c.deliver(m)
	}
}

func (c *Cluster) drop(m *flight, why string) {
	c.report.Dropped++
	c.tap.Lost(m.number, why)
}

func (c *Cluster) write(n *node, line []byte) bool {
	ok := c.shell.Write(n.Number, line)
	if !ok && !c.storming() {
		p := notReading()
		if len(n.pending) > 0 && n.lines-n.pending[0].lines >= swampedLines {
			c.network.stormedAt = c.clock.wall
			p = swamped(n.awaited(), n.lines-n.pending[0].lines)
		}
		if first := n.silence.first; first != nil {
			p.at = first.Began
		}
		c.complain(n, p)
	}
	return ok
}

// flights is a heap. The message that is due first is on top.
type flights []*flight

func (h flights) Len() int      { return len(h) }
func (h flights) Swap(i, k int) { h[i], h[k] = h[k], h[i] }
func (h *flights) Push(m any)   { *h = append(*h, m.(*flight)) }

func (h flights) Less(i, k int) bool {
	return cmp.Or(h[i].due.Compare(h[k].due), cmp.Compare(h[i].number, h[k].number)) < 0
}

func (h *flights) Pop() any {
	last := len(*h) - 1
	m := (*h)[last]
	(*h)[last] = nil
	*h = (*h)[:last]
	return m
}
