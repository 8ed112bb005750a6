package plumtree

import (
	"time"

	"hearsay/internal/core/wire"
)

// These are the calls by which the shell drives the handoff.

// Leaving says that this peer ends as soon as HandedOn. Until then every link gets all messages.
func (t *Tree) Leaving(now time.Time) {
	t.Advance(now)
	t.handoff.leave()
}

// Flush has neighbors pinged as soon as they were sent our messages, until a long-running one has the first n.
func (t *Tree) Flush(now time.Time, n uint64) {
	t.Advance(now)
	t.handoff.flush(n)
}

// Unasked returns a link on which a ping would now tell whether all is handed on, or zero.
func (t *Tree) Unasked() wire.Conn {
	for _, l := range t.links {
		if t.handoff.pingAt(l) <= t.now {
			return l.conn
		}
	}
	return 0
}

// Asked says that a ping goes out on conn, behind what Effects has returned so far.
func (t *Tree) Asked(conn wire.Conn) {
	if l := t.link(conn); l != nil {
		t.handoff.onPingSent(l)
		l.transit.pingedAt = t.now
	}
}

// Answered says that the far side of conn has answered the last ping. If it stays longer than we do, what it has is safe.
func (t *Tree) Answered(conn wire.Conn, stays bool) {
	if l := t.link(conn); l != nil {
		t.handoff.onPong(l, stays)
		l.transit.sentAfter = max(l.transit.sentAfter, l.transit.pingedAt)
	}
}

// Answers says that we answer a ping on conn, and whether its far side is leaving.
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

// HandedOn reports whether a neighbor that stays has everything that we are responsible for.
func (t *Tree) HandedOn() bool { return t.handoff.done() }

// Unheard is how many of our own messages no other peer is known to have.
func (t *Tree) Unheard() uint64 { return t.stats.Published - t.handoff.heard }

// Unsent is how many of our own messages do not count as sent, once we are Leaving.
func (t *Tree) Unsent() uint64 { return t.handoff.unsent() }

// Published is how many messages we have published.
func (t *Tree) Published() uint64 { return t.stats.Published }

// Confirmed is how many of those a long-running peer is known to have.
func (t *Tree) Confirmed() uint64 { return t.handoff.confirmed }
