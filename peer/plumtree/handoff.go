package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
)

// handoff finds out when a neighbor has our messages, and when we may stop. It sends no frame of its own: a PONG shows that the
// neighbor has read all that came before the PING, and the overlay sends both.
//
//   - A peer that stops pushes to each neighbor what that lacks, since no other peer may have it. Then it pings the neighbor.
//   - A neighbor that answers a ping becomes responsible for all before it: if it stops, it hands that on in turn. So we may go
//     when one neighbor has answered. One that may lack history counts only after its DONE 1.
//   - A neighbor that says that it stops, too, no longer counts, and is pinged again. Of the two, the lower ID goes first.
//   - A neighbor is long-running once it has answered a ping that went out when it had run for a second, and it was not stopping.
//   - A peer is short-lived if it only publishes, or stops within its first second. Its own messages count as sent only when a
//     long-running neighbor has them. It waits for a younger neighbor to become one, and pings it then.
//   - Flush asks for the same confirmation without stopping.
type handoff struct {
	*shared
	push *push

	leaving    bool          // we stop once all before end is handed on
	shortLived bool          // and have not run for longRunning
	end        journal.Place // of what we are responsible for in the log

	heard     uint64 // how many of our own messages some neighbor has read
	confirmed uint64 // how many a long-running neighbor has
	flushing  uint64 // for how many a caller waits
}

// handoffLink is what handoff knows of one link.
type handoffLink struct {
	ping         ping          // the last that went out
	answeredOwn  uint64        // how many of our own messages the far peer has read
	safe         journal.Place // up to which it has the log, and hands it on should it stop
	lacksHistory bool          // it may lack history that we have
	stopping     bool          // it has said that it stops
	longRunning  bool
}

// ping is what the answer to a ping will prove.
type ping struct {
	open    bool          // it is not answered yet
	reached journal.Place // how much of the log the far side had been sent
	own     uint64        // how many of our own messages it had been sent
	until   instant       // it had been sent all messages that are dated before this
	mature  bool          // it had run for longRunning
}

// longRunning is how long a peer must have run before short-lived ones rely on it. A program that starts, publishes and closes
// its node takes milliseconds, and a peer that has just started qualifies within the two seconds that they wait.
const longRunning = time.Second

func (h *handoff) linkUp(l *link) {
	newcomer := l.since() > 0
	keepsOthers := h.log.Count() > h.stats.Published // an older peer is pushed all our own messages
	l.handoff.lacksHistory = newcomer || keepsOthers
}

// takeResponsibility has us hand on all that is in the log now.
func (h *handoff) takeResponsibility() { h.end = h.log.End() }

func (h *handoff) leave() {
	h.leaving = true
	h.shortLived = (h.cfg.SendOnly || h.now < longRunning) && !planted.On(planted.TrustShortLived)
	h.takeResponsibility()
	h.push.drain()
}

func (h *handoff) flush(messages uint64) { h.flushing = max(h.flushing, messages) }

// sentOwn is how many of our own messages the far side of l has, or was sent.
func (h *handoff) sentOwn(l *link) uint64 {
	lacks := h.self.Upto - min(h.self.Upto, l.view(h.self).sent)
	return h.stats.Published - lacks
}

// pingAt is when a ping on l would tell us something that we wait for.
func (h *handoff) pingAt(l *link) instant {
	flushing := h.confirmed < h.flushing
	if !h.leaving && !flushing || l.sender {
		return never
	}
	n := &l.handoff
	pushedAll := !h.push.reached(l).Before(h.end)
	switch {
	case h.leaving && pushedAll && n.ping.reached.Before(h.end):
		return h.now
	case n.ping.open, n.stopping, !h.shortLived && !flushing:
		return never
	case !n.longRunning:
		return max(h.now, l.started+longRunning)
	case h.sentOwn(l) > n.ping.own:
		return h.now
	}
	return never
}

// onPingSent is called when a ping goes out on l.
func (h *handoff) onPingSent(l *link) {
	l.handoff.ping = ping{open: true, reached: h.push.reached(l), own: h.sentOwn(l), until: h.pushedUntil(l), mature: h.now-l.started >= longRunning}
}

// onPong is called for the answer. The far side stays if it does not stop before we do.
func (h *handoff) onPong(l *link, stays bool) {
	n := &l.handoff
	n.ping.open = false
	n.answeredOwn = n.ping.own
	h.heard = max(h.heard, n.ping.own)
	if n.ping.mature && !n.stopping {
		n.longRunning = true
	}
	if stays {
		n.safe = n.ping.reached
	}
	if !n.lacksHistory && !l.sender && !l.far.Visitor {
		h.log.Shared(n.ping.until, h.leaving)
	}
	h.confirm(l)
}

// onStopping is called when the far side says that it stops. It is no longer responsible for what it got.
func (h *handoff) onStopping(l *link) {
	l.handoff.stopping = true
	l.handoff.safe = journal.Place{}
}

func (h *handoff) onDone(l *link, done bool) {
	l.handoff.lacksHistory = !done
	h.confirm(l)
}

// confirm counts our own messages that the far side of l has, if it is long-running.
func (h *handoff) confirm(l *link) {
	n := &l.handoff
	copying := n.lacksHistory && l.since() > 0
	if n.longRunning && !copying {
		h.confirmed = max(h.confirmed, n.answeredOwn)
	}
}

// done reports whether we may stop.
func (h *handoff) done() bool {
	if h.shortLived && h.unsent() > 0 {
		return false
	}
	return h.log.Messages == 0 && h.log.Count() == 0 || slices.ContainsFunc(h.links, h.takesOver)
}

// takesOver reports whether the far side of l has all that we are responsible for, and will hand it on.
func (h *handoff) takesOver(l *link) bool {
	n := &l.handoff
	if l.sender || n.safe.Before(h.end) || n.lacksHistory {
		return false
	}
	return !h.shortLived || n.longRunning || n.stopping
}

// unsent is how many of our own messages do not count as sent.
func (h *handoff) unsent() uint64 {
	if h.shortLived {
		return h.stats.Published - h.confirmed
	}
	return h.stats.Published - h.heard
}
