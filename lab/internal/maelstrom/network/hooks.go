package network

import (
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/maelstrom/history"
	"hearsay/lab/internal/maelstrom/protocol"
)

// Shell performs the I/O for a Network, which is a pure state machine. No method may block, or call the Network.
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

// Clients is what the network needs from the lab's clients.
type Clients interface {
	// Greet sends init to a node that has just started.
	Greet(n *history.Node)
	// Abort ends the pending requests of a node that has ended.
	Abort(n *history.Node)
	// Answered reports whether a line for a client has answered a pending request.
	Answered(from *history.Node, l *protocol.Line) bool
	// StrayReply processes any other line for a client.
	StrayReply(from *history.Node, l *protocol.Line)
	// Awaited returns the type of a node's oldest pending request, and the node's lines since then.
	Awaited(n *history.Node) (request string, lines int)
	// FirstLook reports whether a node reads a key for the first time during a client's read.
	FirstLook(n *history.Node, key string) bool
	// Polls reports whether the lab sends reads of its own.
	Polls() bool
	// NextDue returns when the next operation is due, or false if no client can start one.
	NextDue() (time.Time, bool)
	// Operate starts the operations that are due.
	Operate()
}

// Nemesis watches the messages between nodes, and may change the links before they arrive.
type Nemesis interface {
	Observe(from *history.Node, to int, kind string, l *protocol.Line)
	Act()
}

// Tracer follows broadcast values through the messages between nodes.
type Tracer interface {
	// Trace returns how many values a message carries, and a function to call at its delivery.
	Trace(from *history.Node, kind string, l *protocol.Line) (values int, delivered func(to *history.Node))
	// Gains returns how often a read has shown that a node has gained a value.
	Gains() int
}

// Hooks connect the network to the other parts of a cluster.
type Hooks struct {
	Clients Clients
	Nemesis Nemesis
	Tracer  Tracer // It is nil unless the workload is broadcast.
}

// Connect sets the hooks. Call it before the first node starts.
func (net *Network) Connect(to Hooks) { net.hooks = to }
