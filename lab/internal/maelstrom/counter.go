package maelstrom

import (
	"fmt"
	"math/big"
	"slices"
	"strconv"

	"hearsay/lab/fleet"
)

// This file has the judge of g-counter. As in Maelstrom, only the final reads are checked. Each must equal the sum of all
// acknowledged adds plus any subset of the other adds. Even an add with a definite error may count.

// maxDelta limits a delta that a user enters, because counter.unsure needs one bit for each possible sum.
const maxDelta = 1000

type counter struct {
	sum    int     // the sum of the acknowledged adds
	unsure big.Int // for k > 0, bit k is set if some subset of the unacknowledged adds sums to k
	// overwrite describes the first write to a service that replaced a value which the writing node had not seen. It may be
	// empty.
	overwrite string
	restarted bool // a node has started again since the first add
	// lastAdd is the add that was acknowledged last. It has no text.
	lastAdd fleet.NodeOperation
}

// reading is the counter's value as last read from one run of a node.
type reading struct {
	value  int
	readID int // the ID of the read that returned value; 0 before the first read
	read   fleet.NodeOperation
	own    int // the sum of the adds that this node has acknowledged
}

// deltaOf parses a delta that a user entered. An empty text means 1.
func deltaOf(text string) (int, error) {
	if text == "" {
		return 1, nil
	}
	if delta, ok := integer([]byte(text)); ok && delta >= 0 && delta <= maxDelta {
		return delta, nil
	}
	return 0, fmt.Errorf("%s cannot be added: the counter grows by a whole number from 0 to %d", quote(text), maxDelta)
}

func (c *Cluster) added(n *node, delta int) string {
	c.counter.sum += delta
	n.reading.own += delta
	for _, each := range c.nodes {
		each.idle = 0
	}
	c.emit(n, fleet.Event{Kind: Added, Count: uint64(c.counter.sum)})
	text := fmt.Sprintf("%s added %d, so each node should come to read %d", n.Name, delta, c.counter.sum)
	if c.counter.restarted {
		text += ", unless a restart has lost adds that were only in memory"
	}
	return text
}

// mayAdd records an unacknowledged add, which may or may not have taken effect.
func (k *counter) mayAdd(delta int) {
	k.unsure.SetBit(&k.unsure, 0, 1)
	k.unsure.Or(&k.unsure, new(big.Int).Lsh(&k.unsure, uint(delta)))
}

func (k *counter) most() int { return k.sum + max(0, k.unsure.BitLen()-1) }

func (k *counter) allows(value int) bool {
	return value == k.sum || value > k.sum && k.unsure.Bit(value-k.sum) == 1
}

func (c *Cluster) counted(n *node, r *request, l *Line) {
	value, _ := integer(l.body["value"]) // The response was already validated.
	if n.reading.readID == 0 || value != n.reading.value {
		c.emit(n, fleet.Event{Kind: Answered, Reason: strconv.Itoa(value)})
	}
	n.reading.value = value
	n.reading.readID = r.id
	n.reading.read = c.requestRow(r, fleet.OutcomeOK, fmt.Sprintf("final read → %d", value))
	if !c.counter.allows(value) {
		n.idle = 0 // Keep polling this node often, so that the web page shows when it catches up.
	}
}

func (c *Cluster) judgeCounter() {
	want := fmt.Sprintf("the adds sum to %d", c.counter.sum)
	if most := c.counter.most(); most > c.counter.sum {
		want += fmt.Sprintf(", or up to %d with those that were not acknowledged", most)
	}
	// The verdict quotes the earliest wrong read, and only the first example is kept. Check the reads in time order, so
	// that both show the same read.
	byRead := slices.SortedStableFunc(slices.Values(c.nodes), func(a, b *node) int { return a.reading.read.Ended.Compare(b.reading.read.Ended) })
	for _, n := range byRead {
		if n.Alive && n.reading.readID > c.finalAfter && !c.counter.allows(n.reading.value) {
			why := fmt.Sprintf("reads %d in the end, but %s: %s", n.reading.value, want, c.whyMiscounted(n))
			_ = c.wrongAt(n, anomalyWrongSum, why, n.reading.read, c.contextOfSum(n)...) // no caller waits for the error
		}
	}
}

// contextOfSum returns the operations to display next to n's wrong final read: the last acknowledged add, and a final
// read of another node with a different value.
func (c *Cluster) contextOfSum(n *node) (rows []fleet.NodeOperation) {
	if add := c.counter.lastAdd; add.Node != 0 {
		add.Text = fmt.Sprintf("last add; all sum to %d", c.counter.sum)
		rows = append(rows, add)
	}
	for _, other := range c.nodes {
		if other.reading.readID > c.finalAfter && other.reading.value != n.reading.value {
			return append(rows, other.reading.read)
		}
	}
	return rows
}

// whyMiscounted returns the likely cause of a wrong final read, and its remedy.
func (c *Cluster) whyMiscounted(n *node) string {
	value := n.reading.value
	differs := func(other *node) bool { return other.Alive && other.reading.value > value }
	stale := n.staleKey()
	const share = "share the adds, by messages or through seq-kv"
	const totalsByNode = "keep one total for each node, merge each by taking the higher, and read their sum"
	disagrees := func(other *node) bool { return other.Alive && other.reading.value != value }
	agreeByGossip := len(c.nodes) > 1 && len(n.glimpses) == 0 && !slices.ContainsFunc(c.nodes, disagrees)
	alone := c.report.Messages == 0 && len(c.nodes) > 1
	onlyOwn := value == n.reading.own && value > 0
	switch {
	case alone && onlyOwn:
		return "that is only what was added at " + n.Name + ", and no node has sent any message; " + share
	case alone:
		return "no node has sent any message, to another or to a service; " + share
	case value > c.counter.sum:
		return "an add was counted twice; a message or a cas that is repeated must not add again, so " + totalsByNode
	case c.counter.overwrite != "":
		return c.counter.overwrite + "; use cas, and try again if that fails"
	case stale != "":
		return "its last answer for " + stale + " was stale; a node is sure of the newest values only after it has changed one, so write a new value first"
	case value < n.reading.own:
		return "that is less than was added at " + n.Name + " itself; if a request of its own fails or times out, try again, or answer with an error"
	case onlyOwn:
		return "that is only what was added at " + n.Name + "; " + share
	case n.Run > 1:
		return "it restarted with no memory, and has not recovered all adds"
	case agreeByGossip:
		return "all nodes agree on a total that is too low; if they share one total and keep the highest, concurrent adds at two nodes hide each other, so " + totalsByNode
	case n.cutOff && len(n.glimpses) == 0: // A partition does not affect what a node reads from a service.
		return "a partition dropped messages to it, and the network does not redeliver them; send them again"
	case slices.ContainsFunc(c.nodes, differs):
		return "other nodes read more, so not all adds have reached it"
	}
	return "no node reads more, so acknowledged adds were lost; keep each add before you answer, and try a failed cas again"
}
