package loss

import (
	"slices"
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/wire"
)

// A data folder that was restored from a backup still knows a position's clock, and has no trace of the messages after the
// backup. The only evidence of the restore is a reader whose position names messages that no peer knows.

// unsyncedFor is the period of newest messages that a disk can lose in a power cut: one sync interval, plus the same time for
// the sync itself.
const unsyncedFor = 2 * time.Second

// allowForRollback handles a position that names messages that this peer does not know. The reader waits while neighbors may
// still supply those messages, and then gets a gap.
func (c *Cursor) allowForRollback(e *Evidence, log Log, r Reader, p placement) placement {
	made := e.instant(c.resumed.position.Made.Add(p.shift))
	ahead := c.marksAhead(e, log, made)
	if len(ahead) > 0 && !e.stoppedNear(log, made) {
		if e.now < evidenceFor {
			return placement{method: wait}
		}
		p.gap = Restored
	}
	// Record the marks as reported. Otherwise the next stop of all peers would cause the same gap again.
	for _, m := range ahead {
		r.Mark(reportKey(m.Publisher), m.Seq, e.now)
	}
	return p
}

// marksAhead lists the position's marks that name messages that this peer does not know. It returns nil unless all peers have
// stopped since the position was written, so that only disks lead back to it. made is when the position was written.
func (c *Cursor) marksAhead(e *Evidence, log Log, made time.Duration) (ahead []position.Mark) {
	if !e.disks.inMesh || e.coverage.since <= made {
		return nil
	}
	// A publisher may also be unknown because a limit has dropped it. But the marks are in the order in which the reader met
	// the publishers. So if any publisher is newer than the backup, the last one is.
	isLast := e.watermark.at < made-e.retain
	for _, m := range slices.Backward(c.resumed.position.Marks) {
		if m.Seq == wire.MaxSeq || c.isReport(e, log, m.Publisher) {
			continue
		}
		known := e.lastKnown(log, m.Publisher)
		if m.Seq > max(known, c.marks[reportKey(m.Publisher)]) && (known > 0 || isLast || len(ahead) > 0) {
			ahead = append(ahead, m)
		}
		isLast = false
	}
	return ahead
}

// isReport reports whether a mark's key was made by reportKey, and so is not a publisher's ID.
func (c *Cursor) isReport(e *Evidence, log Log, key uint64) bool {
	publisher := reportKey(key)
	return publisher == outagePublisher || e.lastKnown(log, publisher) > 0 || c.marks[publisher] >= c.marks[key] && e.lastKnown(log, key) == 0
}

// lastKnown returns the publisher's highest sequence number that this peer knows of from any source.
func (e *Evidence) lastKnown(log Log, publisher uint64) uint64 {
	last := max(e.lastHere(log, publisher), e.absences.gone.seq(publisher), e.absences.expected.seq(publisher))
	if p, ok := log.Publisher(publisher); ok {
		last = max(last, p.Claim.seq, p.Lost)
	}
	return last
}

// stoppedNear reports whether some publisher's saved messages end at about the given time. If so, the disks are as new as a
// position from that time. They lack only unacknowledged messages that were lost in a power cut.
func (e *Evidence) stoppedNear(log Log, made time.Duration) bool {
	near := func(a absence) bool { return a.published < e.coverage.since && (a.published-made).Abs() <= unsyncedFor }
	for p := range log.Publishers {
		if p.Last > 0 && near(p.last()) {
			return true
		}
	}
	return slices.ContainsFunc(e.absences.gone, near)
}
