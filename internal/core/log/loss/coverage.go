package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// coverage says how far back an unbroken chain of running peers leads. For example, A runs from
// 8:00 to 10:00, and B joins it at 9:00. B's coverage then begins at 8:00: for any message since
// then, B either has the message or knows that it is missing.
type coverage struct {
	since       time.Duration // every message published since this time is either available or known to be absent
	mixed       bool          // the mesh has had a peer of an older release, which does not pass shared clocks on
	dropsNonces bool          // the mesh has had a peer of an older release, which does not pass nonces on
}

// allPassNonces is a flag in the Subject of a wire.NoteCovers. It says that every peer of the mesh
// forwards nonces (continuity.go). Older releases leave the Subject 0.
const allPassNonces = 1

func (c coverage) fact() fact {
	f := fact{kind: wire.NoteCovers, at: c.since}
	if !c.dropsNonces {
		f.subject = allPassNonces
	}
	if c.mixed {
		f.count = 1
	}
	return f
}

func (f fact) coverage() coverage {
	return coverage{since: f.at, mixed: f.count > 0, dropsNonces: f.subject != allPassNonces}
}

// LearnUptime records the start time of a neighbor whose release is too old to report lost
// messages. This peer assumes that the neighbor has all unexpired messages since that time.
func (e *Evidence) LearnUptime(started time.Time) {
	e.cover(coverage{since: max(e.Instant(started), e.Now()-e.Retention()), mixed: true, dropsNonces: true})
}

// cover learns from a neighbor how far back its unbroken chain of running peers leads. If that is
// further than this peer's, this peer adopts it, because it gets the neighbor's messages and
// records of losses. cover notifies the other neighbors of any change.
func (e *Evidence) cover(theirs coverage) {
	e.informedAt = min(e.informedAt, e.Now())
	ours := &e.coverage
	isOlder := theirs.since < ours.since-timing.ClockTolerance
	isNews := isOlder || theirs.mixed && !ours.mixed || theirs.dropsNonces && !ours.dropsNonces
	ours.since = min(ours.since, theirs.since)
	ours.mixed = ours.mixed || theirs.mixed
	ours.dropsNonces = ours.dropsNonces || theirs.dropsNonces
	if isNews {
		e.share(ours.fact())
	}
}
