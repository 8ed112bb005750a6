package network

import (
	"time"

	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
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

// SwampedLines helps to explain a timeout. If a node writes this many other lines while a request is unanswered,
// the lab suggests a message storm as the cause. The rate limit stormRate is not enough for that, because a storm
// on a slow host never reaches it.
const SwampedLines = 200

// admit reports whether a line is within the node's rate limit.
func (net *Network) admit(n *history.Node, l *protocol.Line) bool {
	n.Lines++
	// Retries across a partition reach no node, so they cannot cause a storm at any rate.
	if to := net.named(l.Dest); to != nil && l.Flaw == nil && net.drops(link{n.Number, to.Number}) {
		return true
	}
	p := net.ports.Of(n)
	p.debt = max(0, p.debt-stormRate*net.clock.wall.Sub(p.debtAt).Seconds())
	p.debtAt = net.clock.wall
	// A node may send all values again, one by one, when a neighbor is back.
	if p.debt < float64(stormBurst+stormCredit*net.h.Report.Broadcasts) {
		p.debt += float64(1 + len(l.Raw)/stormBytes)
		return true
	}
	return false
}

// excess processes a line that exceeds the node's rate limit.
func (net *Network) excess(n *history.Node, l *protocol.Line) {
	// The real Maelstrom has no rate limit. In a run that imitates it (no periodic reads by the lab), excess lines are
	// therefore still delivered. Otherwise the same node would pass on a slow host and fail on a fast one.
	if !net.hooks.Clients.Polls() {
		net.h.Complain(n, readSlowly(l.Raw))
		net.route(n, l)
		return
	}
	if to := net.numberOf(l.Dest); to != 0 && l.Flaw == nil {
		net.count(l.Kind, len(l.Raw))
		net.h.Report.Dropped++
		net.tap.Lost(net.tapLine(n, to, l), "its sender exceeded the rate limit")
	}
	if net.Pace().Slowed() {
		net.h.Complain(n, timersRunOn())
		return
	}
	net.stormedAt = net.clock.wall
	net.h.Complain(n, storm(l.Raw))
}

// Storming reports whether the lab has recently seen a message storm.
func (net *Network) Storming() bool {
	return net.clock.wall.Sub(net.stormedAt) < 2*protocol.AnswerWithin
}

func (net *Network) countFruitless(from *history.Node, l *protocol.Line) {
	if gains := net.hooks.Tracer.Gains(); gains != net.gains {
		net.gains = gains
		net.fruitless = 0
	}
	if net.fruitless == 0 || net.clock.wall.Sub(net.fruitlessSince) > fruitlessWithin {
		net.fruitless = 0
		net.fruitlessSince = net.clock.wall
	}
	net.fruitless++
	if net.fruitless == maxFruitless && !net.Storming() && !net.Pace().Slowed() {
		net.h.Complain(from, fruitless(l.RawBody))
	}
}

// CreditOperation raises each node's rate limit for one operation of a client.
func (net *Network) CreditOperation() {
	for _, n := range net.h.Nodes {
		net.ports.Of(n).debt -= float64(stormCredit * len(net.h.Nodes))
	}
}
