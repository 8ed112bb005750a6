package loss

import (
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// A clock that comes from a disk shows that the disks lead back to a position, but not that they hold everything. Messages may
// have ended with peers that have no disk, or with damaged records. Then the peer declares an outage: it notes a message of a
// publisher that does not exist as gone, and so every reader from before is told of a gap, once. A reader that began after
// it keeps its number, and is told at no peer.

// disks is what a peer knows of its own data folder and those of the mesh.
type disks struct {
	saves  bool // this peer has a data folder
	inMesh bool // some peer of the mesh has one

	outlasted bool // a folder may keep messages for longer than this peer does

	linked     bool          // this peer has had a neighbor in this run
	wasLinked  bool          // it had one in its last run
	joinedAt   time.Duration // when it first had a neighbor in a mesh with disks
	disklessAt time.Duration // when a peer without a disk was last known to take part
	lastSaved  time.Duration // when the newest record of the last run was made
	stop       suspectStop   // this peer's last stop, as long as it may have cost messages
}

// suspectStop is a stop of this peer in which messages may have been lost without a trace. The zero value is none.
type suspectStop struct {
	diskless bool          // peers without a disk took part; a peer that has run all the time clears that
	damaged  bool          // records are unreadable; any neighbor clears that, since it repairs them
	at       time.Duration // when this peer was last known to run
	clock    Clock         // the reading of the oldest clock by which that time is told
	outages  uint64        // how many outages were declared before the stop
}

const (
	// outage is the publisher whose gone messages are outages.
	outage uint64 = 0x6f7574616765
	// outageMargin keeps an outage apart from the readers that begin with the peers' return.
	outageMargin = 50 * time.Millisecond
	// disklessFor is how long a peer without a disk counts as taking part. Its neighbors say so again in each syncEvery.
	disklessFor = 3 * syncEvery
)

// Saves reports whether this peer has a data folder.
func (e *Evidence) Saves() bool { return e.disks.saves }

// AmongDisks reports whether some peer of the mesh has a data folder.
func (e *Evidence) AmongDisks() bool { return e.disks.inMesh }

// Outlasted reports whether a data folder may keep messages for longer than this peer does.
func (e *Evidence) Outlasted() bool { return e.disks.outlasted }

// WasLinked reports whether this peer had a neighbor before it last stopped.
func (e *Evidence) WasLinked() bool { return e.disks.wasLinked }

// Linked says that a neighbor is there. The caller says so again and again of one that has no disk.
func (e *Evidence) Linked(hasDisk bool) {
	d := &e.disks
	if !d.linked {
		d.linked = true
		d.joinedAt = e.now
		e.revision++
	}
	if !hasDisk && d.saves {
		e.learnDiskless(e.now)
	}
}

// learnDisks notes that some peer has a disk, and passes that on.
func (e *Evidence) learnDisks() {
	if e.disks.inMesh {
		return
	}
	e.disks.inMesh = true
	e.disks.joinedAt = e.now
	e.share(e.diskFact())
}

// learnDiskless notes when a peer without a disk took part, and passes that on now and then.
func (e *Evidence) learnDiskless(at time.Duration) {
	if at > e.disks.disklessAt+syncEvery {
		e.disks.disklessAt = at
		e.share(fact{kind: wire.NoteDiskless, at: at})
	}
}

func (e *Evidence) diskFact() fact {
	f := fact{kind: wire.NoteDisk, at: e.now}
	if e.disks.saves {
		f.count = uint64(e.retain.Milliseconds())
	}
	return f
}

// diskFacts are what a new neighbor is told about disks. A mesh without any says nothing.
func (e *Evidence) diskFacts() (facts []fact) {
	if e.disks.inMesh {
		facts = append(facts, e.diskFact())
	}
	return append(facts, e.disklessFacts()...)
}

// disklessFacts has a fact if a peer without a disk counts as taking part.
func (e *Evidence) disklessFacts() []fact {
	if e.now-e.disks.disklessAt >= disklessFor {
		return nil
	}
	return []fact{{kind: wire.NoteDiskless, at: e.disks.disklessAt}}
}

// outages is how many outages are known.
func (e *Evidence) outages() uint64 { return e.absences.gone.seq(outage) }

func (s suspectStop) stands() bool {
	return (s.diskless || s.damaged) && !planted.On(planted.TrustDisks)
}

// unclearedStop is what remains of the suspicion about this peer's last stop, with all that neighbors have told.
func (e *Evidence) unclearedStop() suspectStop {
	s := e.disks.stop
	at := s.at
	if c, ok := e.clocks.find(s.clock.ID); ok { // the stop may have been longer than the wall clock said
		at += c.Zero - s.clock.Zero
	}
	s.diskless = s.diskless && e.coverage.since > at && e.outages() <= s.outages
	s.damaged = s.damaged && !e.disks.linked
	return s
}

// mayDeclareOutage reports whether this peer may yet declare an outage. That is decided evidenceFor after its start.
func (e *Evidence) mayDeclareOutage() bool {
	return e.disks.stop.stands() && e.unclearedStop().stands()
}

// reviewStop clears this peer's last stop, or declares an outage once neighbors have had time to come. It reports whether it
// is too early for either.
func (e *Evidence) reviewStop(log Log) (undecided bool) {
	s := &e.disks.stop
	if !s.stands() {
		return false
	}
	e.revision++
	*s = e.unclearedStop()
	switch {
	case !s.stands():
	case e.now < evidenceFor:
		return true
	default:
		e.learnGone(log, absence{publisher: outage, seq: e.outages() + 1, published: max(e.coverage.since-outageMargin, s.at)})
		*s = suspectStop{}
	}
	return false
}
