package loss

import (
	"slices"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// A peer that returns from its data folder must find out whether its mesh has kept running. Times cannot prove that: if the wall
// clock has lost the downtime, a peer that started during the downtime seems to be older than the stop.
//
// So running peers pass a few random numbers on, called nonces. A peer saves them, but never sends one that it has only read from
// its disk. If a neighbor knows a saved nonce, an unbroken chain of running peers has therefore carried it through the downtime.

// NoteNonce is the kind of note whose Subject is a nonce.
const NoteNonce wire.NoteKind = "nonce"

// maxNonces is how many nonces a peer keeps. All peers keep the lowest, so they agree. One would prove as much, but it would often
// be displaced when two meshes merge. If all are displaced during a peer's downtime, readers get a needless gap.
const maxNonces = 8

// nonces is a sorted set of at most maxNonces nonces.
type nonces []uint64

// add inserts a nonce, and reports whether the set has changed. If the set is full, the highest nonce is dropped.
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
	// foreignSince is the earliest start of a clock that a neighbor has used in place of savedClock. It is 0 if none started
	// before this run.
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

// reviewNonces creates a nonce if this peer would need one after a stop, and its first neighbor had none. Only a mesh of peers
// with and without disks needs nonces. A peer that may yet declare an outage creates none: see NextOutage.
func (e *Evidence) reviewNonces() {
	needed := e.disks.saves && e.amongDiskless() && !e.mayDeclareOutage()
	if needed && e.informedAt != timing.Never && len(e.continuity.live) == 0 {
		e.learnNonce(e.continuity.own)
	}
}

// noncesToSave returns the nonces that must have survived when this peer next returns. While its last stop is undecided, the
// nonces of this run would prove nothing about that stop.
func (e *Evidence) noncesToSave() nonces {
	if e.disks.stop.diskless {
		return e.continuity.saved
	}
	return e.continuity.live
}

// compareClock processes a neighbor's report of its oldest clock. Peers that started at the same moment may each take their own
// clock for the oldest, so a clock with the reading of the saved one is not foreign.
func (c *continuity) compareClock(theirs timing.Clock) {
	if theirs.ID != c.savedClock.ID && (theirs.Zero-c.savedClock.Zero).Abs() > timing.DateError {
		c.foreignSince = min(c.foreignSince, theirs.Zero)
	}
}

// keptRunning reports whether some peer of this peer's mesh has kept running since the given time of its last stop.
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
	// An older release has dropped the nonces, or has written the data folder. Its clocks give a weaker proof: a peer that started
	// during the downtime has a foreign clock, which is as old as its coverage.
	return e.coverage.since < c.foreignSince-timing.ClockTolerance
}
