package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// coverage says since when the peer can account for every message of the mesh.
type coverage struct {
	since time.Duration // every message published since this time is either available or known to be absent
	// withDisks is when the first peer with a disk started, among those to which an unbroken chain of running peers leads. It is
	// timing.Never if there is none.
	withDisks time.Duration
	mixed     bool // the mesh has had a peer of an older release, which does not pass shared clocks on
}

// These values of the Subject of a wire.NoteCovers encode coverage.withDisks.
const (
	disksUntold = iota // the sender's release does not tell, so a disk may have been there all the time
	disksNever         // no peer with a disk was there
	disksAfter         // the Subject exceeds this value by the milliseconds from coverage.since to coverage.withDisks
)

func (c coverage) fact() fact {
	f := fact{kind: wire.NoteCovers, subject: disksNever, at: c.since}
	if c.withDisks != timing.Never {
		f.subject = disksAfter + inMillis(c.withDisks-c.since)
	}
	if c.mixed {
		f.count = 1
	}
	return f
}

func (f fact) coverage() coverage {
	c := coverage{since: f.at, mixed: f.count > 0}
	switch f.subject {
	case disksUntold:
		c.withDisks = c.since
	case disksNever:
		c.withDisks = timing.Never
	default:
		c.withDisks = c.since + ofMillis(f.subject-disksAfter)
	}
	return c
}

// keptRunning reports whether some peer of this peer's mesh has kept running since the given time of its last stop.
//
// The time alone does not prove that. If the wall clock has lost the downtime, a peer that started during the downtime seems to
// be older than the stop. But such a peer has met no disk before this peer's restart, and no wall clock affects that fact.
func (c coverage) keptRunning(stopped time.Duration) bool {
	return c.since <= stopped && c.withDisks < -timing.ClockTolerance
}

// LearnUptime records the start time of a neighbor whose release is too old to report lost messages. This peer assumes that the
// neighbor has all unexpired messages since that time.
func (e *Evidence) LearnUptime(started time.Time) {
	since := max(e.Instant(started), e.Now()-e.Retention())
	e.cover(coverage{since: since, withDisks: since, mixed: true})
}

// cover merges a neighbor's coverage into this peer's. If the neighbor can account for messages further back, then so can this
// peer. cover notifies the other neighbors of any change.
func (e *Evidence) cover(theirs coverage) {
	e.informedAt = min(e.informedAt, e.Now())
	ours := &e.coverage
	isOlder := theirs.since < ours.since-timing.ClockTolerance || theirs.withDisks < ours.withDisks-timing.ClockTolerance
	isNews := isOlder || theirs.mixed && !ours.mixed
	ours.since = min(ours.since, theirs.since)
	ours.withDisks = min(ours.withDisks, theirs.withDisks)
	ours.mixed = ours.mixed || theirs.mixed
	if isNews {
		e.share(ours.fact())
	}
}
