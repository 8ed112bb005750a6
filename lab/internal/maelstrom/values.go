package maelstrom

import (
	"encoding/binary"
	"encoding/hex"
	"strconv"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// This file tracks which node has which broadcast value. Only a read proves that a node has a value. The messages
// between nodes only show from where and when the value arrived.

const (
	// firstValue is the first broadcast value. The lab finds values in the nodes' messages by their size, so it is
	// larger than typical message IDs and smaller than timestamps. Even a float32 holds it exactly. Later values are
	// consecutive, so that a node can compress them into ranges.
	firstValue = 7_000_001
	// zeroIndex is the index of the one broadcast whose value is 0. Maelstrom also broadcasts 0, which catches nodes
	// that treat 0 as "no value". It comes tenth, because the lab must first learn from other values in which JSON
	// fields to look for a 0.
	zeroIndex = 9
	// maxValues limits the broadcasts in one run, because every read lists all values. Further broadcasts are refused.
	maxValues = 50_000
	// maxInvented is how many distinct invented values are tracked. The count stops at that limit.
	maxInvented = 1000
	// maxCopies is how many duplicates of a value at one node get a span. The report counts all.
	maxCopies = 8
	// maxLabel is how many bytes of a label are kept.
	maxLabel = 200
)

// LabelMark separates a user's label from the broadcast value in a message's text, as in "hello = 7000001".
const LabelMark = " = "

type value struct {
	index   int
	message fleet.Message // it never changes, so events share it
	trace   [16]byte
	root    uint64 // the span of the broadcast
	void    bool   // its broadcast got a definite error, so no node may have it

	broadcast fleet.NodeOperation // The request that gave the value to a node.
	sightings sightings
}

func (v *value) number() int { return Value(v.index + 1) }

// Value returns the value of the nth broadcast. The first broadcast has nth = 1.
func Value(nth int) int {
	if nth-1 == zeroIndex {
		return 0
	}
	return firstValue + nth - 1
}

// holding records whether, when and how one broadcast value has reached one node since that node's last start.
type holding struct {
	span          uint64    // the span that delivered the value; 0 if it has not arrived
	since         time.Time // when the value arrived, or the time of the last later read that lacked it
	expectedAfter int       // reads with a higher ID should list the value; 0 if none should
	hops          int32     // 0 at the node that got the broadcast, and if no message was recognized
	copies        uint8
	listed        bool // the node's last read listed the value
}

func (n *node) holding(index int) *holding {
	if missing := index + 1 - len(n.holdings); missing > 0 {
		n.holdings = append(n.holdings, make([]holding, missing)...)
	}
	return &n.holdings[index]
}

// cargo is a broadcast value inside a message between nodes. since, span and hops describe how the value had reached
// the message's sender.
type cargo struct {
	since time.Time
	span  uint64
	index int32
	hops  int32
}

func (c *Cluster) newValue(n *node, label string) *value {
	v := &value{index: len(c.values)}
	c.values = append(c.values, v)
	// Mix the time into the trace ID. Otherwise two runs with the same seed would send identical trace IDs to Jaeger.
	binary.BigEndian.PutUint64(v.trace[:8], c.rng.Uint64()^uint64(c.clock.wall.UnixNano()))
	binary.BigEndian.PutUint64(v.trace[8:], c.rng.Uint64())
	text := strconv.Itoa(v.number())
	if label != "" {
		text = quantity.Cut(label, maxLabel) + LabelMark + text
	}
	seq := uint64(firstValue + v.index)
	v.message = fleet.Message{
		ID: wire.MessageID(wire.NewOrigin(wire.ID(n.ID), 0), seq), Origin: n.ID, Name: n.Name, Seq: seq,
		TraceID: hex.EncodeToString(v.trace[:]), Time: c.Now().Format(time.RFC3339Nano), Text: text,
	}
	c.emit(n, fleet.Event{Kind: fleet.Said, Message: &v.message})
	v.root = c.publishSpan(n, v)
	*n.holding(v.index) = holding{span: v.root, since: c.Now()}
	return v
}

// load returns the values that a message from this node carries. It ignores a number that looks like a value which the node
// has not received.
func (n *node) load(indexes []int) (list []cargo) {
	for _, index := range indexes {
		if index < len(n.holdings) && n.holdings[index].span != 0 {
			h := &n.holdings[index]
			list = append(list, cargo{since: h.since, span: h.span, index: int32(index), hops: h.hops})
		}
	}
	return list
}

// unload records the values in a message that has arrived. The first message with a value counts as that value's delivery.
func (c *Cluster) unload(to *node, m *flight) {
	for _, x := range m.carries {
		h := to.holding(int(x.index))
		if h.span == 0 {
			*h = holding{span: c.hopSpan(to, m, x, outcomeDelivered), since: c.Now(), hops: x.hops + 1}
			continue
		}
		c.report.Duplicates++
		if h.copies < maxCopies {
			h.copies++
			c.hopSpan(to, m, x, outcomeDuplicate)
		}
	}
}

// compare checks a read, and reports how it differs from the node's previous read.
func (c *Cluster) compare(n *node, r *request, l *Line) {
	n.lastRead = c.requestRow(r, fleet.OutcomeOK, "")
	for _, text := range l.strange {
		c.invent(n, text, "which was never broadcast: keep each value as the number that it came as, and nothing else")
	}
	listed := make([]bool, len(c.values))
	for _, index := range l.values {
		switch {
		// Accept a 0 that was not broadcast yet, because Maelstrom accepts a list that is padded with zeroes.
		case index == zeroIndex && index >= len(c.values):
		case index >= len(c.values):
			c.invent(n, strconv.Itoa(Value(index+1)), "which was not broadcast yet: keep only values that a message has brought")
		case c.values[index].void:
			c.invent(n, strconv.Itoa(Value(index+1)), "whose broadcast got a definite error: use code 13 if a request may take effect")
		default:
			listed[index] = true
		}
	}
	for _, v := range c.values {
		if !listed[v.index] {
			v.sightings.absent(n, r)
			c.lacks(n, v, r)
			continue
		}
		v.sightings.present(r, c.Now())
		if !n.holding(v.index).listed {
			c.gained(n, v, r)
		}
	}
}

func (c *Cluster) gained(n *node, v *value, r *request) {
	h := n.holding(v.index)
	if h.span == 0 {
		h.span = c.readSpan(n, v)
		h.since = c.Now()
		c.report.Unrecognized++
		if v.index != zeroIndex { // The lab often fails to spot the value 0 in a message, so that case gets no warning.
			c.complain(n, unrecognized(v.number()))
		}
	}
	h.listed = true
	c.network.fruitless = 0
	h.expectedAfter = r.id
	message := v.message
	message.Hops = int(h.hops)
	c.emit(n, fleet.Event{At: h.since, Kind: fleet.Delivered, Message: &message})
}

func (c *Cluster) lacks(n *node, v *value, r *request) {
	h := n.holding(v.index)
	h.listed = false
	h.since = later(h.since, r.at)
	if h.span != 0 && !v.void {
		n.idle = 0 // Keep polling often. The node may store the value later, on a timer, and only reads show when.
	}
	if h.expectedAfter > 0 && r.id > h.expectedAfter {
		h.expectedAfter = 0
		c.emit(n, fleet.Event{Kind: Lacks, Message: &v.message})
	}
}

func (c *Cluster) invent(n *node, text, why string) {
	if c.invented[text] || len(c.invented) == maxInvented {
		return
	}
	c.invented[text] = true
	p := invented(text, why)
	c.complain(n, p)
	read := n.lastRead
	read.Text = "read lists " + text
	c.keepExample(fleet.NodeExample{Anomaly: anomalyInvented, Text: p.text, BeyondMaelstrom: true, Operations: []fleet.NodeOperation{read}})
	c.emit(n, fleet.Event{Kind: fleet.Strange, Reason: p.text})
}
