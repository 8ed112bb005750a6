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

// treeBusyUntil is until when what the tree brings puts a graft off.
func (r *repair) treeBusyUntil() instant {
	until := r.busyUntil
	for _, l := range r.links {
		if r.push.eager(l) {
			until = max(until, l.repair.partialUntil)
		}
	}
	return until
}
