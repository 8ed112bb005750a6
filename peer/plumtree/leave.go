package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// Leaving says that this peer ends as soon as HandedOn. Until then every link gets all messages.
func (t *Tree) Leaving(now time.Time) {
	t.Advance(now)
	t.leaving, t.due = true, t.log.End()
	for _, l := range t.links {
		l.rewind, l.rewindAt = true, t.now
	}
}

// Asked says that a ping goes out on conn, behind what Effects has returned so far.
func (t *Tree) Asked(conn wire.Conn) {
	if l := t.link(conn); l != nil {
		lacks := t.self.Upto - min(t.self.Upto, l.views[t.self.Slot].sent)
		l.pinged, l.pingedOwn = journal.Place{}, t.stats.Published-lacks
		if !l.rewind && !l.passed {
			l.pinged = l.at
		}
	}
}

// Answered says that the far side of conn has answered the last ping. If it stays longer than we do, what it has is safe.
func (t *Tree) Answered(conn wire.Conn, stays bool) {
	if l := t.link(conn); l != nil {
		t.heard = max(t.heard, l.pingedOwn)
		if stays {
			l.safe = l.pinged
		}
	}
}

// Answers says that we answer a ping on conn. A far side that is leaving is no longer answerable for what it got.
func (t *Tree) Answers(conn wire.Conn, leaving bool) {
	t.due = t.log.End()
	if l := t.link(conn); l != nil && leaving {
		l.safe = journal.Place{}
	}
}

// Unasked returns a link on which a ping would now tell whether all is handed on, or zero.
func (t *Tree) Unasked() wire.Conn {
	for _, l := range t.links {
		if t.leaving && !l.rewind && !l.passed && !l.at.Before(t.due) && l.pinged.Before(t.due) {
			return l.conn
		}
	}
	return 0
}

// HandedOn reports whether a neighbor that stays has everything that we are answerable for.
func (t *Tree) HandedOn() bool {
	return t.log.Messages == 0 || slices.ContainsFunc(t.links, func(l *link) bool { return !l.safe.Before(t.due) && !l.lacksOld })
}

// Unheard is how many of our own messages no other peer is known to have.
func (t *Tree) Unheard() uint64 { return t.stats.Published - t.heard }
