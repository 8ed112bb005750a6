package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// Leaving says that this peer ends as soon as HandedOn. Until then every link gets all messages.
func (t *Tree) Leaving(now time.Time) {
	t.Advance(now)
	t.leaving, t.due = true, t.log.End()
	t.shortLived = (t.cfg.SendOnly || t.now < longRunning) && !planted.On(planted.TrustShortLived)
	for _, l := range t.links {
		l.rewind, l.rewindAt = true, t.now
	}
}

// Flush has neighbors pinged as soon as they were sent our messages, until a long-running one has the first n.
func (t *Tree) Flush(now time.Time, n uint64) {
	t.Advance(now)
	t.flushing = max(t.flushing, n)
}

// sentOwn is how many of our own messages the far side of l has, or was sent.
func (t *Tree) sentOwn(l *link) uint64 {
	lacks := t.self.Upto - min(t.self.Upto, l.views[t.self.Slot].sent)
	return t.stats.Published - lacks
}

// Asked says that a ping goes out on conn, behind what Effects has returned so far.
func (t *Tree) Asked(conn wire.Conn) {
	l := t.link(conn)
	if l == nil {
		return
	}
	l.awaitsPong = true
	l.pingedLate = t.now-l.started >= longRunning
	l.pingedOwn = t.sentOwn(l)
	l.pinged = journal.Place{}
	if !l.rewind && !l.passed {
		l.pinged = l.at
	}
}

// Answered says that the far side of conn has answered the last ping. If it stays longer than we do, what it has is safe.
func (t *Tree) Answered(conn wire.Conn, stays bool) {
	l := t.link(conn)
	if l == nil {
		return
	}
	l.awaitsPong = false
	l.answeredOwn = l.pingedOwn
	t.heard = max(t.heard, l.pingedOwn)
	if l.pingedLate && !l.stopping {
		l.longRunning = true
	}
	t.confirm(l)
	if stays {
		l.safe = l.pinged
	}
}

// confirm counts our own messages that the far side of l has, if it is long-running.
func (t *Tree) confirm(l *link) {
	copying := l.lacksOld && l.since > 0
	if l.longRunning && !copying {
		t.confirmed = max(t.confirmed, l.answeredOwn)
	}
}

// Answers says that we answer a ping on conn. A far side that is leaving is no longer answerable for what it got.
func (t *Tree) Answers(conn wire.Conn, leaving bool) {
	t.due = t.log.End()
	if l := t.link(conn); l != nil && leaving {
		l.stopping = true
		l.safe = journal.Place{}
	}
}

// Unasked returns a link on which a ping would now tell whether all is handed on, or zero.
func (t *Tree) Unasked() wire.Conn {
	for _, l := range t.links {
		if t.pingAt(l) <= t.now {
			return l.conn
		}
	}
	return 0
}

// pingAt is when a ping on l would tell us something that we wait for.
func (t *Tree) pingAt(l *link) instant {
	flushing := t.confirmed < t.flushing
	if !t.leaving && !flushing || l.sender {
		return never
	}
	pushed := !l.rewind && !l.passed && !l.at.Before(t.due)
	switch {
	case t.leaving && pushed && l.pinged.Before(t.due):
		return t.now
	case l.awaitsPong, l.stopping, !t.shortLived && !flushing:
		return never
	case !l.longRunning:
		return max(t.now, l.started+longRunning)
	case t.sentOwn(l) > l.pingedOwn:
		return t.now
	}
	return never
}

// HandedOn reports whether a neighbor that stays has everything that we are answerable for.
func (t *Tree) HandedOn() bool {
	if t.shortLived && t.Unsent() > 0 {
		return false
	}
	return t.log.Messages == 0 || slices.ContainsFunc(t.links, t.takesOver)
}

func (t *Tree) takesOver(l *link) bool {
	if l.sender || l.safe.Before(t.due) || l.lacksOld {
		return false
	}
	return !t.shortLived || l.longRunning || l.stopping
}

// Unheard is how many of our own messages no other peer is known to have.
func (t *Tree) Unheard() uint64 { return t.stats.Published - t.heard }

// Published is how many messages we have published, and Confirmed how many of those a long-running peer is known to have.
func (t *Tree) Published() uint64 { return t.stats.Published }
func (t *Tree) Confirmed() uint64 { return t.confirmed }

// Unsent is how many of our own messages do not count as sent, once we are Leaving.
func (t *Tree) Unsent() uint64 {
	if t.shortLived {
		return t.stats.Published - t.confirmed
	}
	return t.Unheard()
}
