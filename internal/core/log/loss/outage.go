package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// An outage is a stop of all peers that may have lost messages. After such a stop, a reader can
// still resume from its position, but the disks may not have every message since then. Some may
// have been only in the memory of peers without a disk, or in records that are now damaged.
//
// The peer records outage number n as the lost message n of a fictitious publisher, so the normal
// loss reporting applies. Every reader that started before the outage is warned once. A reader that
// started later stores the number n in its position, so that no peer warns it.

// disks is what a peer knows about its own data folder and the data folders of other peers.
type disks struct {
	saves  bool // this peer has a data folder
	inMesh bool // some peer of the mesh has a data folder

	abandoned    absenceList // the missing messages that the previous run had given up
	partialTable bool        // the table of values has never been complete

	linked     bool          // this peer has had a neighbor in this run
	wasLinked  bool          // this peer had a neighbor in its previous run
	joinedAt   time.Duration // when this peer first had a neighbor in a mesh with disks
	disklessAt time.Duration // the last known time at which a peer without a disk was in the mesh
	stampAt    time.Duration // limits the saves during a catch-up; see BacklogArrived
	lastSaved  time.Duration // when the previous run wrote its newest record
	stop       suspectStop   // this peer's last stop, until it is known whether that stop lost messages
}

// suspectStop describes the last shutdown or crash of this peer, if messages may have been lost in
// it without a trace. The zero value means that none were.
type suspectStop struct {
	diskless bool          // the mesh had peers without a disk; reset when it turns out that some peer kept running
	damaged  bool          // some records are unreadable; reset when any neighbor connects, because the neighbor repairs them
	at       time.Duration // when this peer was last known to run
	// clock is the oldest shared clock, as it was restored at startup. If a neighbor later corrects
	// that clock, the field at needs the same correction.
	clock   timing.Clock
	outages uint64 // how many outages were declared before the stop
}

const (
	// outagePublisher is the ID of a fictitious publisher. An outage is a stop of all peers that
	// may have lost messages. Outage number n is recorded as the lost message n of this publisher,
	// so that readers are warned of it like any other loss.
	outagePublisher uint64 = 0x6f7574616765
	// outageMargin is how long before the peers' restart an outage is dated. Readers that start
	// right at the restart are then clearly after the outage, and are not warned of it.
	outageMargin = 50 * time.Millisecond
	// disklessFor is how long a peer without a disk counts as part of the mesh after it was last
	// reported. Its neighbors report it again once per syncEvery.
	disklessFor = 3 * syncEvery
)

// Saves reports whether this peer has a data folder.
func (e *Evidence) Saves() bool { return e.disks.saves }

// AmongDisks reports whether some peer of the mesh has a data folder.
func (e *Evidence) AmongDisks() bool { return e.disks.inMesh }

// WasLinked reports whether this peer had a neighbor before it last stopped.
func (e *Evidence) WasLinked() bool { return e.disks.wasLinked }

// Linked records that the peer has a neighbor. For a neighbor without a disk, the caller repeats
// the call periodically.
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

// learnDiskless records a time at which a peer without a disk was in the mesh. It forwards that
// fact to the neighbors at most once per syncEvery.
func (e *Evidence) learnDiskless(at time.Duration) {
	if at > e.disks.disklessAt+syncEvery {
		e.disks.disklessAt = at
		e.share(fact{kind: wire.NoteDiskless, at: at})
	}
}

// diskFact says that the mesh has a data folder. It includes this peer's retention time if
// the folder is its own.
func (e *Evidence) diskFact() fact {
	f := fact{kind: wire.NoteDisk, at: e.Now()}
	if e.disks.saves {
		f.count = uint64(e.Retention().Milliseconds())
	}
	return f
}

// diskFacts returns the facts about disks for a new neighbor. In a mesh without disks it returns
// nothing.
func (e *Evidence) diskFacts() (facts []fact) {
	if e.disks.inMesh {
		facts = append(facts, e.diskFact())
	}
	return append(facts, e.disklessFacts()...)
}

// amongDiskless reports whether a peer without a disk was in the mesh within disklessFor.
func (e *Evidence) amongDiskless() bool { return e.Now()-e.disks.disklessAt < disklessFor }

// disklessFacts returns the note that says when a peer without a disk was last in the mesh. It
// returns nil if that was over 30 minutes (disklessFor) ago.
func (e *Evidence) disklessFacts() []fact {
	if !e.amongDiskless() {
		return nil
	}
	return []fact{{kind: wire.NoteDiskless, at: e.disks.disklessAt}}
}

// outages returns the number of known outages. Their entry is the first of the list: see
// byImportance.
func (e *Evidence) outages() uint64 {
	gone := e.absences.gone
	return gone[:min(len(gone), 1)].seq(outagePublisher)
}

// NextOutage returns the number that the next stop of all peers will get. A position stores it, so
// that its reader is warned of exactly the later outages, whatever the clocks say.
//
// It returns 0, for unknown, while the peer may yet learn of an outage from before its own start. A
// nonce (continuity.go) rules that out, because a peer creates one only after it has decided
// whether its own last stop was an outage.
func (e *Evidence) NextOutage() uint64 {
	if len(e.continuity.live) == 0 || e.MayDeclareOutage() {
		return 0
	}
	return e.outages() + 1
}

// precedesOutage reports whether the reader has resumed from a position that was written before the
// outage with this number.
//
// Dates cannot always tell. Suppose that a peer writes its last record at 10:00, a reader starts at
// 10:05, and all peers stop at 10:10. If the peer restarts with its wall clock at 10:00, it dates
// the outage before the reader's start.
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

// unclearedStop returns the reasons that remain to fear that this peer's last stop has lost
// messages. Peers without a disk are no longer a reason if some peer kept running, or if another
// peer has already declared the outage. Damaged records are no longer a reason once a neighbor has
// connected, because the neighbor repairs them.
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

// MayDeclareOutage reports whether it is still undecided if this peer's last stop lost messages.
// The peer decides that at the latest five seconds after its start (reviewStop).
func (e *Evidence) MayDeclareOutage() bool {
	return e.disks.stop.isSuspect() && e.unclearedStop().isSuspect()
}

// reviewStop decides whether messages may have been lost when this peer last stopped. Neighbors
// have five seconds (evidenceFor) to connect and rule that out. If they do not, reviewStop records
// an outage, of which readers are warned. It returns true if it is too early to decide.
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
