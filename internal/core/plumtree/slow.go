package plumtree

import (
	"slices"
	"time"
)

// This file is the part of repair that distinguishes a slow tree from a broken one. A graft in a
// slow tree would make the whole backlog arrive twice.

const (
	// We wait for a missing message for lagFactor times the tree's lag. While queues fill, each
	// message takes longer than the previous ones, and the missing one may come from farther away.
	lagFactor = 4
	// maxLag limits the lag estimate. So a neighbor that sends only old messages can postpone a
	// graft by at most a minute.
	maxLag = time.Minute / lagFactor
	// firstLag caps the lag estimate that a single late message can cause. It is the time to send
	// the largest message at 1 Mbit/s.
	firstLag = 500 * time.Millisecond
	// partialFor is how long a link may stall in the middle of a frame. The rest of the frame has
	// been sent, but a slow network loses packets. TCP then retransmits after 200 ms, and after
	// twice that the next time.
	partialFor = time.Second
	// stallMax is the longest silence that we attribute to queueing. Soon after that, the overlay
	// closes a silent link.
	stallMax = 2500 * time.Millisecond
)

// lag is the age of the oldest message that the tree delivered recently. It decreases as time
// passes, like a draining queue.
type lag struct {
	since  instant // since is when the first of the late messages arrived.
	endsAt instant // endsAt is when the lag reaches zero.
	until  instant // until is when the queues count as empty, unless another late message arrives.
}

// add records the age of a message that the tree has just delivered. Queueing delay cannot grow
// faster than time passes, so the few old messages of a catch-up add little lag.
func (g *lag) add(age, now instant) {
	if now > g.until {
		*g = lag{since: now}
	}
	age = min(age, firstLag+now-g.since, maxLag)
	g.endsAt = max(g.endsAt, now+age)
	g.until = max(g.until, now+min(age, stallMax))
}

// outwaitedAt returns when a wait that began at since has lasted four times (lagFactor) the lag.
// The lag shrinks as time passes, so this solves t - since = lagFactor * (endsAt - t). If the lag
// is 1 s when the wait begins, the wait ends after 0.8 s, when 0.2 s of lag remain.
func (g *lag) outwaitedAt(since instant) instant {
	return (since + lagFactor*g.endsAt) / (1 + lagFactor)
}

// isUnasked reports whether messages on l arrive without a graft. That includes a former parent,
// until its queue is empty.
func (r *repair) isUnasked(l *link) bool { return r.push.eager(l) || !l.repair.grafted }

// onPartial is called when bytes have arrived on l. partial is true if they ended in the middle of
// a frame.
func (r *repair) onPartial(l *link, partial bool) {
	l.repair.partialUntil = 0
	if partial {
		l.repair.partialUntil = r.now + partialFor
	}
}

// queuedUntil returns until when the tree may still deliver the missing messages of o without a
// graft. It returns unknown if an eager link withholds them, if we have grafted an eager link for
// them, or if we have dropped them.
func (r *repair) queuedUntil(o *origin) instant {
	m := &o.repair
	isEager := func(l *link) bool { return l != nil && r.push.eager(l) }
	if m.dropped || isEager(m.from) || m.paused && isEager(r.link(m.by)) {
		return unknown
	}
	outwaited := r.lag.outwaitedAt(m.since)
	until := min(r.lag.until, outwaited)
	if r.isWithheld(o) {
		until = unknown
	}
	for _, l := range r.links {
		if r.isUnasked(l) {
			until = max(until, min(l.repair.partialUntil, max(outwaited, m.since+stallMax)))
		}
	}
	return until
}

// isWithheld reports whether an eager neighbor with a send window has announced missing messages of
// o. Its IHAVE has come through the link's queue, so the messages are not waiting there. They follow
// immediately, or the neighbor waits for our GRAFT.
func (r *repair) isWithheld(o *origin) bool {
	return slices.ContainsFunc(r.links, func(l *link) bool { return r.announce.mayWithhold(l) && r.offers(l, o) })
}

// flows reports whether messages of o are arriving on a slow link, so that the missing ones are
// probably queued there.
func (r *repair) flows(o *origin) bool {
	l := r.link(o.repair.by)
	if l == nil || o.repair.paused || r.now-o.movedAt >= partialFor {
		return false
	}
	return r.now < max(r.lag.until, l.repair.partialUntil)
}

// onPause is called when the link that was delivering o announces more messages of o. Unless those
// messages follow immediately, the neighbor is withholding them.
func (r *repair) onPause(o *origin) {
	o.repair.paused = true
	if o.repair.waiting {
		r.arm(o, r.delay.at(r.now))
	}
}

// graftPaused reports whether the grafted neighbor has used up its send window, and waits for our
// next GRAFT.
func (m *repairOrigin) graftPaused() bool { return m.paused && m.from != nil && m.from.conn == m.by }

// isAnswering reports whether the link that backfill is using is in the middle of a frame. On a
// slow network a frame takes long, and the next neighbor would only send the same slice again. The
// link gets at most one extra historyTurn.
func (b *backfill) isAnswering() bool {
	return b.from != nil && b.from.repair.partialUntil != 0 && b.now < b.turnEnds+historyTurn
}
