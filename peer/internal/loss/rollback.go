package loss

import (
	"slices"
	"time"

	"hearsay/peer/internal/position"
	"hearsay/peer/wire"
)

// A data folder that was restored from a backup has the position's clock, and nothing in it shows what came after the backup.
// The only witness is a reader that has read more than the mesh has ever heard of.

// unsyncedFor is how much of its newest messages a power cut may take from a disk: one sync interval, and as much for the sync.
const unsyncedFor = 2 * time.Second

// allowForRollback has a reader wait while neighbors may yet show what its position names, and then gives it a gap.
func (c *Cursor) allowForRollback(e *Evidence, log Log, r Reader, p placement) placement {
	made := e.instant(c.resumed.position.Made.Add(p.shift))
	ahead := c.marksAhead(e, log, made)
	if len(ahead) > 0 && !e.stoppedNear(log, made) {
		if e.now < evidenceFor {
			return placement{method: wait}
		}
		p.gap = Restored
	}
	for _, m := range ahead { // or the next stop of all peers would look the same
		r.Mark(reportKey(m.Publisher), m.Seq, e.now)
	}
	return p
}

// marksAhead lists the marks of a position that name messages of which this peer knows nothing, if only disks lead back to the
// position. The position was made at the given time.
func (c *Cursor) marksAhead(e *Evidence, log Log, made time.Duration) (ahead []position.Mark) {
	if !e.disks.inMesh || e.coverage.since <= made {
		return nil
	}
	// A publisher may be unknown because a limit has dropped it. But a reader has met the publishers in the order of its marks,
	// so if any is newer than the backup, the last one is.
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

// isReport reports whether the key of a mark is a reportKey, and no publisher.
func (c *Cursor) isReport(e *Evidence, log Log, key uint64) bool {
	publisher := reportKey(key)
	return publisher == outage || e.lastKnown(log, publisher) > 0 || c.marks[publisher] >= c.marks[key] && e.lastKnown(log, key) == 0
}

// lastKnown is the highest number of a publisher that this peer has heard of.
func (e *Evidence) lastKnown(log Log, publisher uint64) uint64 {
	last := max(e.lastHere(log, publisher), e.absences.gone.seq(publisher), e.absences.expected.seq(publisher))
	if p, ok := log.Publisher(publisher); ok {
		last = max(last, p.Claim.seq, p.Lost)
	}
	return last
}

// stoppedNear reports whether some publisher's saved messages end at about the given time. Then the disks are as new as a
// position of that time, and lack only what a power cut took before it was acknowledged.
func (e *Evidence) stoppedNear(log Log, made time.Duration) bool {
	near := func(a absence) bool { return a.published < e.coverage.since && (a.published-made).Abs() <= unsyncedFor }
	for p := range log.Publishers {
		if p.Last > 0 && near(p.last()) {
			return true
		}
	}
	return slices.ContainsFunc(e.absences.gone, near)
}
