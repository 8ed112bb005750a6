package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// After all peers have stopped, a shared clock that was restored from disk still lets a reader resume from its position. But
// the disks may not have every message since that position. Messages may have been lost with peers that have no disk, or in
// damaged records.
//
// In that case the peer declares an outage. It records the outage as a lost message of the fictitious outagePublisher, so the
// normal loss reporting applies. Every reader that started before the outage is warned once. A reader that started later stores
// the outage's sequence number in its position, so that no peer warns it.

// disks is what a peer knows about its own data folder and the data folders of other peers.
type disks struct {
	saves  bool // this peer has a data folder
	inMesh bool // some peer of the mesh has a data folder

	abandoned    absenceList // the saved notes of the kind noteAbandoned
	partialTable bool        // see Evidence.HasPartialTable

	linked     bool          // this peer has had a neighbor in this run
	wasLinked  bool          // this peer had a neighbor in its previous run
	joinedAt   time.Duration // when this peer first had a neighbor in a mesh with disks
	disklessAt time.Duration // the last known time at which a peer without a disk was in the mesh
	stampAt    time.Duration // the earliest time at which a backlog causes the next record
	lastSaved  time.Duration // when the previous run wrote its newest record
	stop       suspectStop   // this peer's last stop, until it is known whether that stop lost messages
}

// suspectStop describes the last shutdown or crash of this peer, if messages may have been lost in it without a trace. The zero
// value means that none were.
type suspectStop struct {
	diskless bool          // the mesh had peers without a disk; reset when it turns out that some peer kept running
	damaged  bool          // some records are unreadable; reset when any neighbor connects, because the neighbor repairs them
	at       time.Duration // when this peer was last known to run
	// clock is the oldest shared clock, as it was restored at startup. If a neighbor later corrects that clock, the field at
	// needs the same correction.
	clock   timing.Clock
	outages uint64 // how many outages were declared before the stop
}

const (
	// outagePublisher is the ID of a fictitious publisher. An outage is a stop of all peers that may have lost messages. Outage
	// number n is recorded as the lost message n of this publisher, so that readers are warned of it like any other loss.
	outagePublisher uint64 = 0x6f7574616765
	// outageMargin is how long before the peers' restart an outage is dated. Readers that start right at the restart are then
	// clearly after the outage, and are not warned of it.
	outageMargin = 50 * time.Millisecond
	// disklessFor is how long a peer without a disk counts as part of the mesh after it was last reported. Its neighbors report
	// it again once per syncEvery.
	disklessFor = 3 * syncEvery
)

// Saves reports whether this peer has a data folder.
func (e *Evidence) Saves() bool { return e.disks.saves }

// AmongDisks reports whether some peer of the mesh has a data folder.
func (e *Evidence) AmongDisks() bool { return e.disks.inMesh }

// WasLinked reports whether this peer had a neighbor before it last stopped.
func (e *Evidence) WasLinked() bool { return e.disks.wasLinked }

// Linked records that the peer has a neighbor. For a neighbor without a disk, the caller repeats the call periodically.
func (e *Evidence) Linked(hasDisk bool) {
	d := &e.disks
	if !d.linked {
		d.linked = true
		d.joinedAt = e.Now()
		e.revision++
	}
	if !hasDisk && d.saves {
		e.learnDiskless(e.Now())
	}
}

// learnDisks records that some peer has a disk, and forwards that fact to the neighbors.
func (e *Evidence) learnDisks() {
	if e.disks.inMesh {
		return
	}
	e.disks.inMesh = true
	e.disks.joinedAt = e.Now()
	e.share(e.diskFact())
}

// learnDiskless records a time at which a peer without a disk was in the mesh. It forwards that fact to the neighbors at most
// once per syncEvery.
func (e *Evidence) learnDiskless(at time.Duration) {
	if at > e.disks.disklessAt+syncEvery {
		e.disks.disklessAt = at
		e.share(fact{kind: wire.NoteDiskless, at: at})
	}
}

// diskFact says that the mesh has a data folder. It includes this peer's retention time, which peers of release 0.6.0 read.
func (e *Evidence) diskFact() fact {
	f := fact{kind: wire.NoteDisk, at: e.Now()}
	if e.disks.saves {
		f.count = uint64(e.Retention().Milliseconds())
	}
	return f
}

// diskFacts returns the facts about disks for a new neighbor. In a mesh without disks it returns nothing.
func (e *Evidence) diskFacts() (facts []fact) {
	if e.disks.inMesh {
		facts = append(facts, e.diskFact())
	}
	return append(facts, e.disklessFacts()...)
}

// amongDiskless reports whether a peer without a disk was in the mesh within disklessFor.
func (e *Evidence) amongDiskless() bool { return e.Now()-e.disks.disklessAt < disklessFor }

// disklessFacts returns one fact if amongDiskless is true, and otherwise nil.
func (e *Evidence) disklessFacts() []fact {
	if !e.amongDiskless() {
		return nil
	}
	return []fact{{kind: wire.NoteDiskless, at: e.disks.disklessAt}}
}

// outages returns the number of known outages. Their entry is the first of the list: see byImportance.
func (e *Evidence) outages() uint64 {
	gone := e.absences.gone
	return gone[:min(len(gone), 1)].seq(outagePublisher)
}

// NextOutage returns the number that the next outage will get, for a reader's position. It returns 0 while the peer may yet learn
// of an outage from before its start. A nonce rules that out, because its creator had decided about its own stop.
func (e *Evidence) NextOutage() uint64 {
	if len(e.continuity.live) == 0 || e.mayDeclareOutage() {
		return 0
	}
	return e.outages() + 1
}

// precedesOutage reports whether the reader has resumed from a position that was written before the outage with this number.
//
// Dates cannot always tell. If a peer's wall clock has lost the downtime, the mesh clock continues from that peer's last record. A
// reader that started after that record then seems to have started after the outage.
func (c *Cursor) precedesOutage(number uint64) bool {
	if c.resumed == nil {
		return false
	}
	next := c.resumed.position.NextOutage
	return next > 0 && number >= next
}

func (s suspectStop) isSuspect() bool {
	return (s.diskless || s.damaged) && !planted.On(planted.TrustDisks)
}

// unclearedStop returns e.disks.stop, updated with what neighbors have reported since. It clears diskless if some peer kept
// running during the stop, or if another peer has already declared an outage. It clears damaged if a neighbor has connected,
// because the neighbor repairs the damage.
func (e *Evidence) unclearedStop() suspectStop {
	s := e.disks.stop
	at := s.at
	if c, ok := e.clocks.Find(s.clock.ID); ok { // the downtime may have been longer than the wall clock showed
		at += c.Zero - s.clock.Zero
	}
	s.diskless = s.diskless && !e.keptRunning(at) && e.outages() <= s.outages
	s.damaged = s.damaged && !e.disks.linked
	return s
}

// mayDeclareOutage reports whether it is still undecided if this peer's last stop lost messages. reviewStop decides that once
// the peer has run for evidenceFor.
func (e *Evidence) mayDeclareOutage() bool {
	return e.disks.stop.isSuspect() && e.unclearedStop().isSuspect()
}

// reviewStop decides whether messages may have been lost when this peer last stopped. Neighbors have until evidenceFor to
// connect and rule that out. If they do not, reviewStop records an outage, of which readers are warned. It returns true if it
// is too early to decide.
func (e *Evidence) reviewStop(log Log) (undecided bool) {
	s := &e.disks.stop
	if !s.isSuspect() {
		return false
	}
	e.revision++
	*s = e.unclearedStop()
	switch {
	case !s.isSuspect():
	case e.Now() < evidenceFor:
		return true
	default:
		e.learnGone(log, absence{publisher: outagePublisher, seq: e.outages() + 1, published: max(e.coverage.since-outageMargin, s.at)})
		*s = suspectStop{}
	}
	return false
}
