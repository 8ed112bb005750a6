package loss

import (
	"slices"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// A peer that restarts from its data folder must find out whether any other peer has kept running
// meanwhile. If none has, the messages of peers without a disk may be lost.
//
// Times cannot prove it. Suppose that the peer stops at 10:00 and restarts at 12:00, but its wall
// clock still shows 10:00. A neighbor that started at 11:00 has run for an hour, so it seems to
// have run since 9:00.
//
// So running peers share a few random numbers, called nonces. A peer saves them, but never sends
// one that it has only read from its disk. If a neighbor knows a saved nonce, an unbroken chain of
// running peers must have carried it through the downtime.

// NoteNonce is the kind of note whose Subject is a nonce.
const NoteNonce wire.NoteKind = "nonce"

// maxNonces is how many nonces a peer keeps. All peers keep the lowest, so they agree on the set.
// One nonce would be enough as a proof, but another would often displace it when two meshes merge.
// If all eight are displaced during a peer's downtime, its readers get a needless warning.
const maxNonces = 8

// nonces is a sorted set of at most maxNonces nonces.
type nonces []uint64

// add inserts a nonce, and reports whether the set has changed. If the set is full, the highest
// nonce is dropped.
func (set *nonces) add(nonce uint64) (isNews, full bool) {
	i, known := slices.BinarySearch(*set, nonce)
	if known {
		return false, false
	}
	all := slices.Insert(*set, i, nonce)
	*set = all[:min(len(all), maxNonces)]
	return i < maxNonces, len(all) > maxNonces
}

func (set nonces) has(nonce uint64) bool { return slices.Contains(set, nonce) }

func (set nonces) facts() (facts []fact) {
	for _, nonce := range set {
		facts = append(facts, fact{kind: NoteNonce, subject: nonce})
	}
	return facts
}

// continuity is the evidence of whether the mesh has kept running since this peer's last stop.
type continuity struct {
	own   uint64 // the nonce that this run contributes if the mesh has none
	live  nonces // the nonces that this run has created or learned from neighbors
	saved nonces // the nonces that the peer knew when it stopped

	savedClock timing.Clock // the oldest mesh clock that the peer knew when it stopped
	// foreignSince is the earliest start of a mesh clock, other than savedClock, that a neighbor
	// has reported as its oldest. It is 0 if no such clock started before this run. Peers that had
	// kept running would still know savedClock, so a different clock suggests that they have
	// restarted.
	foreignSince time.Duration
}

// learnNonce records a nonce, and forwards it to the neighbors if it is new.
func (e *Evidence) learnNonce(nonce uint64) {
	isNews, full := e.continuity.live.add(nonce)
	if full {
		e.overflow(limitNonces)
	}
	if isNews {
		e.share(fact{kind: NoteNonce, subject: nonce})
	}
}

// reviewNonces creates the mesh's first nonce, if this peer has a disk and its first neighbor had
// no nonce. Only a mesh of peers with and without disks needs nonces.
//
// A peer creates none while it is undecided whether its own last stop lost messages. NextOutage
// relies on that: a nonce shows that no outage from before its creation is still to be declared.
func (e *Evidence) reviewNonces() {
	needed := e.disks.saves && e.amongDiskless() && !e.MayDeclareOutage()
	if needed && e.informedAt != timing.Never && len(e.continuity.live) == 0 {
		e.learnNonce(e.continuity.own)
	}
}

// noncesToSave returns the nonces to look for after the next restart. They are normally those of
// this run. But while it is undecided whether the mesh kept running during the previous downtime,
// the old ones are saved again, because only they can decide that.
func (e *Evidence) noncesToSave() nonces {
	if e.disks.stop.diskless {
		return e.continuity.saved
	}
	return e.continuity.live
}

// compareClock records whether a neighbor's oldest mesh clock differs from the one that this peer
// had before it stopped. Peers that started at the same moment may each take their own clock for
// the oldest. So two clocks whose readings are within half a second count as the same.
func (c *continuity) compareClock(theirs timing.Clock) {
	if theirs.ID != c.savedClock.ID && (theirs.Zero-c.savedClock.Zero).Abs() > timing.DateError {
		c.foreignSince = min(c.foreignSince, theirs.Zero)
	}
}

// keptRunning reports whether some peer of this peer's mesh has kept running since the given time
// of its last stop.
func (e *Evidence) keptRunning(stopped time.Duration) bool {
	c := &e.continuity
	switch {
	case e.coverage.since > stopped:
		return false
	case slices.ContainsFunc(c.saved, c.live.has):
		return true
	case len(c.saved) > 0 && !e.coverage.dropsNonces:
		return false
	}
	// There are no nonces to compare, because an older release has failed to forward or to save
	// them. The clocks give a weaker proof. A neighbor that started during the downtime has a new
	// mesh clock, and knows nothing from before that clock began. So if the mesh's knowledge goes
	// back further than any new clock, some peer has kept running.
	return e.coverage.since < c.foreignSince-timing.ClockTolerance
}
