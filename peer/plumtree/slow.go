package plumtree

import "time"

// This is the part of repair that tells a slow tree from a broken one. A graft in a slow tree brings its whole backlog twice.

const (
	// lagFactor is how many times the tree's lag a missing message is waited for. While queues fill, a message needs longer than
	// those before it, and it may come from farther away.
	lagFactor = 4
	// maxLag bounds the lag that is believed. So a neighbor that sends only old messages puts a graft off for a minute at most.
	maxLag = time.Minute / lagFactor
	// firstLag is the most that a lone late message shows. The longest message needs that on a line of 1 Mbit/s.
	firstLag = 500 * time.Millisecond
	// partialFor is how long a link may stall in the middle of a frame. The rest has been sent, but a narrow line loses packets,
	// and TCP then waits for 200 ms, and twice as long the next time.
	partialFor = time.Second
	// stallMax is the longest silence that is taken for a queue. Soon after that the overlay gives a silent link up.
	stallMax = 2500 * time.Millisecond
)

// lag is the age of the oldest message that the tree has brought lately. It runs down with the time, as a queue does.
type lag struct {
	since  instant // when the first of the late messages came
	endsAt instant // when it reaches zero
	until  instant // when the queues count as empty, unless they bring another late message
}

// add takes the age of a message that the tree has just brought. A queue grows no faster than time passes, so the few old messages
// of a catch-up make little lag.
func (g *lag) add(age, now instant) {
	if now > g.until {
		*g = lag{since: now}
	}
	age = min(age, firstLag+now-g.since, maxLag)
	g.endsAt = max(g.endsAt, now+age)
	g.until = max(g.until, now+min(age, stallMax))
}

// outwaitedAt is when a wait that began at a time reaches lagFactor times the lag.
func (g *lag) outwaitedAt(since instant) instant {
	return (since + lagFactor*g.endsAt) / (1 + lagFactor)
}

// isUnasked reports whether l brings messages by itself. A former parent does, until its queue is empty.
func (r *repair) isUnasked(l *link) bool { return r.push.eager(l) || !l.repair.grafted }

// onPartial is called when l has brought bytes, and says whether they ended within a frame.
func (r *repair) onPartial(l *link, partial bool) {
	l.repair.partialUntil = 0
	if partial {
		l.repair.partialUntil = r.now + partialFor
	}
}

// queuedUntil is until when the tree may still bring the missing messages of o by itself. It does not if it withholds them, if it
// has been asked for them, or if we have dropped them.
func (r *repair) queuedUntil(o *origin) instant {
	m := &o.repair
	isEager := func(l *link) bool { return l != nil && r.push.eager(l) }
	if m.dropped || isEager(m.from) || m.paused && isEager(r.link(m.by)) {
		return unknown
	}
	outwaited := r.lag.outwaitedAt(m.since)
	until := min(r.lag.until, outwaited)
	for _, l := range r.links {
		if r.isUnasked(l) {
			until = max(until, min(l.repair.partialUntil, max(outwaited, m.since+stallMax)))
		}
	}
	return until
}

// flows reports whether a slow link is bringing o, so that the rest is probably in its queue.
func (r *repair) flows(o *origin) bool {
	l := r.link(o.repair.by)
	if l == nil || o.repair.paused || r.now-o.movedAt >= partialFor {
		return false
	}
	return r.now < max(r.lag.until, l.repair.partialUntil)
}

// onPause is called when the link that was bringing o announces more of it. Unless those messages follow at once, it withholds them.
func (r *repair) onPause(o *origin) {
	o.repair.paused = true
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
