package plumtree

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// In a mesh without disks, a peer that stops takes its messages with it. If it had the only copy of
// a hole, the other peers answer each other's requests with FLOOR, since each still hopes for the
// messages. Nothing would end that before maxWait, which is meant for a partition. So a neighbor of
// the stopped peer gives the hole up once no other peer turns out to have it. Its GAP then ends the
// wait of the others.

// stoppedPatience is how long we await a hole after the neighbor that had it has stopped. The mesh
// repairs its links within that time.
const stoppedPatience = 10 * time.Second

// holders records how the links ended on which missing messages of one origin were offered. A zero
// time means that no link has ended in that way.
type holders struct {
	stoppedAt instant // stoppedAt is when such a neighbor last stopped.
	brokeAt   instant // brokeAt is when such a link last failed, so that its neighbor may return.
}

// LinkEnding is called before LinkDown, with the reason why the link ends. It reports whether the
// link has failed. It has not if the neighbor was stopping, even if that was killed in the end.
func (t *Tree) LinkEnding(now time.Time, conn wire.Conn, reason wire.Reason) (broke bool) {
	t.Advance(now)
	l := t.link(conn)
	if l == nil {
		return reason.Broke()
	}
	stopped := l.handoff.stopping || reason == wire.ReasonGoodbye
	for _, o := range t.backfill.incomplete.list {
		switch {
		case !offersHole(l, o):
		case stopped:
			o.backfill.holders.stoppedAt = t.now
		case reason.Broke():
			o.backfill.holders.brokeAt = t.now
		}
	}
	return reason.Broke() && !stopped
}

// offersHole reports whether the neighbor on l may have a message of o that we await.
func offersHole(l *link, o *origin) bool {
	for h := range o.Awaited {
		if l.view(o).claims(h) {
			return true
		}
	}
	return false
}

// leftWithHolder reports whether the messages of hole h have ended with a neighbor that has stopped.
func (b *backfill) leftWithHolder(o *origin, h *journal.Hole) bool {
	was := o.backfill.holders
	mayReturn := was.brokeAt > 0 && !b.outwaited(was.brokeAt)
	if was.stoppedAt < h.Opened || was.stoppedAt == 0 || mayReturn || b.policy().holesMayFill {
		return false
	}
	return b.now-max(was.stoppedAt, b.cameAt) >= stoppedPatience && !b.claimed(o, h)
}
