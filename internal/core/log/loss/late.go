package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// A message is late if it reaches a peer more than a second after its publication, for example
// after a partition. A position that says "everything before 10:00 was read" is wrong for a message
// of 9:00 that arrives at 11:00. So peers record such arrivals (timing.LateArrival), and tell each
// other. A reader that resumes from that position may still skip the message, but it is warned.

func lateFact(l timing.LateArrival) fact {
	return fact{kind: wire.NoteLate, at: l.Published, second: l.Arrived}
}

func (e *Evidence) lateFacts() (facts []fact) {
	for l := range e.late.All {
		facts = append(facts, lateFact(l))
	}
	return facts
}

// isLate reports whether a message counts as late if this peer first learns of it now. A new peer
// fetches old messages as a matter of course. So messages from before its start count only from 30
// seconds after its first contact with a neighbor.
func (e *Evidence) isLate(published, now time.Duration) bool {
	informed := e.informedAt < now-goneAtNeighborWait
	return now-published > timing.LateAfter && (published >= 0 || informed)
}

// Arrived records that a message has just arrived. The message is either new, or the first
// backfilled message of its publisher.
//
// In a mesh with disks, a machine that restarts after the others can bring old messages, and those
// count as late. The exception is the messages that were published during this peer's own downtime,
// while this peer is still catching up on them.
func (e *Evidence) Arrived(published, now time.Duration) {
	if now-published <= timing.LateAfter {
		return
	}
	d := &e.disks
	returns := d.inMesh && (published < d.lastSaved || now-d.joinedAt > goneAtNeighborWait)
	if returns || e.isLate(published, now) {
		e.lateAt = now
		e.arrivedLate(timing.LateArrival{Published: published, Arrived: now})
	}
}

// LateAt returns when a message last arrived late at this peer, or LongAgo if no message has.
func (e *Evidence) LateAt() time.Duration { return e.lateAt }

// arrivedLate records a late arrival, and forwards it to the neighbors if it is new.
func (e *Evidence) arrivedLate(l timing.LateArrival) {
	isNews, merged := e.late.Add(l, e.Now()-2*e.Retention(), e.limits.late)
	if merged {
		e.overflow(limitLate)
	}
	if isNews {
		e.share(lateFact(l))
	}
}
