package plumtree

import "time"

// This is the part of repair that tells a slow tree from a broken one. A graft on a slow line brings the whole backlog twice.

const (
	// slowRate is the rate in bytes a second from which on a tree counts as slow and not as broken: half a megabit.
	slowRate = 64 << 10
	// headerBytes is about what a MSG takes beside its body.
	headerBytes = 32
	// busyMin is how far ahead the tree may put a graft off at first. It outlasts one retransmission timeout of TCP, which is 200 ms on Linux.
	busyMin = 250 * time.Millisecond
	// busyMax is how far it may in the end. Soon after that the overlay gives a silent link up.
	busyMax = 2500 * time.Millisecond
)

// onPartial is called when l has brought bytes, and says whether they ended within a frame.
func (r *repair) onPartial(l *link, partial bool) {
	l.repair.partialUntil = 0
	if partial {
		l.repair.partialUntil = r.now + r.stallAllowance()
	}
}

// creditTree puts grafts off for a message that the tree has brought. The length of the frame does not count, or tracing would
// change what a peer does.
func (r *repair) creditTree(a *arrival) {
	from := max(r.now, r.busyUntil)
	credit := instant(len(a.Body)+headerBytes) * time.Second / slowRate
	r.busyUntil = min(from+credit, r.now+r.stallAllowance())
}

// stallAllowance is how far ahead the tree may put a graft off. A line that has been backed up for long has long queues and
// loses packets, so TCP stalls for long.
func (r *repair) stallAllowance() instant {
	if len(r.behind) == 0 {
		return busyMin
	}
	return min(busyMin+4*(r.now-r.behindSince), busyMax)
}

// isUnasked reports whether l brings messages by itself. A former parent does, until its queue is empty.
func (r *repair) isUnasked(l *link) bool { return r.push.eager(l) || !l.repair.grafted }

// flows reports whether a slow link is bringing o, so that the rest is probably in its queue.
func (r *repair) flows(o *origin) bool {
	l := r.link(o.repair.by)
	if l == nil || o.repair.paused || r.now-o.movedAt >= r.stallAllowance() {
		return false
	}
	return r.now < max(r.busyUntil, l.repair.partialUntil)
}

// onPause is called when the link that was bringing o announces more of it. Unless those messages follow at once, it withholds them.
func (r *repair) onPause(o *origin) {
	o.repair.paused = true
	r.busyUntil = 0
	if o.repair.waiting {
		r.arm(o, r.delay.at(r.now))
	}
}

// graftPaused reports whether the grafted link has brought a window, and waits for the next GRAFT.
func (m *repairOrigin) graftPaused() bool { return m.paused && m.from != nil && m.from.conn == m.by }

// isAnswering reports whether the link that backfill asks is in the middle of a frame. On a narrow line that takes long, and the
// next link would send the same slice. A second turn is the limit.
func (b *backfill) isAnswering() bool {
	return b.from != nil && b.from.repair.partialUntil != 0 && b.now < b.turnEnds+historyTurn
}

// treeBusyUntil is until when what the tree brings puts a graft off.
func (r *repair) treeBusyUntil() instant {
	until := r.busyUntil
	for _, l := range r.links {
		if r.isUnasked(l) {
			until = max(until, l.repair.partialUntil)
		}
	}
	return until
}
