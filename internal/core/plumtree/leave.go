package plumtree

import (
	"time"

	"hearsay/internal/core/wire"
)

// The caller of a Tree uses these methods to hand its messages over to a neighbor before it stops (handoff.go).

// Leaving starts this peer's shutdown. From then on every link, lazy or eager, is pushed all messages that it lacks. The
// peer may stop once HandedOn returns true.
func (t *Tree) Leaving(now time.Time) {
	t.Advance(now)
	t.handoff.leave()
}

// Flush requests an acknowledgment of this peer's first n messages. Neighbors are pinged after they were sent the messages,
// until Confirmed reaches n.
func (t *Tree) Flush(now time.Time, n uint64) {
	t.Advance(now)
	t.handoff.flush(n)
}

// Unasked returns a link that the caller should ping now, because Leaving or Flush needs that neighbor's acknowledgment. It
// returns zero if there is none.
func (t *Tree) Unasked() wire.Conn {
	for _, l := range t.links {
		if t.handoff.pingAt(l) <= t.now {
			return l.conn
		}
	}
	return 0
}

// Asked records that the caller is sending a ping on conn, after all frames that Effects has returned so far.
func (t *Tree) Asked(conn wire.Conn) {
	if l := t.link(conn); l != nil {
		t.handoff.onPingSent(l)
		l.transit.pingedAt = t.now
	}
}

// Answered records that the neighbor on conn has answered our last ping. stays is true if that neighbor will outlive this
// peer, and so takes responsibility for the messages that it has received.
func (t *Tree) Answered(conn wire.Conn, stays bool) {
	if l := t.link(conn); l != nil {
		t.handoff.onPong(l, stays)
		t.fork.onPong(l)
		l.transit.sentAfter = max(l.transit.sentAfter, l.transit.pingedAt)
	}
}

// Answers records that we are answering a ping on conn, which makes us responsible for all messages received so far. leaving
// is true if the neighbor is shutting down.
func (t *Tree) Answers(conn wire.Conn, leaving bool) {
	t.handoff.takeResponsibility()
	l := t.link(conn)
	if l == nil {
		return
	}
	t.tightenBehindPong(l)
	if leaving {
		t.handoff.onStopping(l)
	}
}

// NeighborDeclines records whether the neighbor on conn declines to take over this peer's own messages.
func (t *Tree) NeighborDeclines(conn wire.Conn, declines bool) {
	if l := t.link(conn); l != nil {
		l.handoff.declines = declines
		t.handoff.confirm(l)
	}
}

// HandedOn reports whether this peer may stop, because a neighbor that outlives it has all messages that it is responsible
// for.
func (t *Tree) HandedOn() bool { return t.handoff.done() }

// Unheard is how many of our own messages no other peer is known to have.
func (t *Tree) Unheard() uint64 { return t.stats.Published - t.handoff.heard }

// Unsent returns how many of our own messages no neighbor has acknowledged. Call it after Leaving. For a short-lived peer,
// only a long-running neighbor's acknowledgment counts.
func (t *Tree) Unsent() uint64 { return t.handoff.unsent() }

// Published is how many messages we have published.
func (t *Tree) Published() uint64 { return t.stats.Published }

// Confirmed returns how many of our own messages a long-running neighbor has acknowledged.
func (t *Tree) Confirmed() uint64 { return t.handoff.confirmed }
