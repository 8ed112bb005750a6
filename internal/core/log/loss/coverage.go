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
	since time.Duration // every message published since this time is either available or known to be absent

	// A mesh that was upgraded while it ran may once have had a peer of a release before 0.10.0.
	mixed       bool // such a peer has not passed shared clocks on
	dropsNonces bool // such a peer has not passed nonces on
}

// allPassNonces is a flag in the Subject of a wire.NoteCovers. It says that every peer of the mesh
// forwards nonces (continuity.go).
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
