package journal

import (
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// This file keeps the log's memory on disk, as one record of notes: the clocks, what is gone, and who took part. So a position
// can be placed after all peers have stopped.
//
// A clock that comes from a disk shows that the disks lead back to a position, but not that they hold everything. Messages may
// have ended with peers that have no disk, or with damaged records. Then the peer declares an outage: it notes a message of a
// publisher that does not exist as gone, and so every reader from before is told of a gap, once.

// disk is what a log knows of its own disk and those of the mesh.
type disk struct {
	saves    bool   // this peer has one
	inMesh   bool   // some peer has
	end      Place  // behind what was restored
	restored uint64 // how many messages were

	linked     bool          // it has had a neighbor in this run,
	wasLinked  bool          // or in the last
	joinedAt   time.Duration // when it first had a neighbor in a mesh with disks
	disklessAt time.Duration // when a peer without a disk was last known to take part
	lastSaved  time.Duration // when the newest record of the last run was made
	doubt      doubt
	changes    int // grows when the record of notes may have changed
}

// doubt is a stop of this peer in which messages may have been lost without a trace. The zero value is none.
type doubt struct {
	diskless bool          // peers without a disk took part. One that has run all the time ends the doubt
	damaged  bool          // records are unreadable. Any neighbor ends the doubt, since it repairs them
	since    time.Duration // when this peer was last known to run,
	clock    clock         // by this clock
	outages  uint64        // how many were declared before
}

const (
	// outage is the publisher whose gone messages are outages.
	outage uint64 = 0x6f7574616765
	// outageMargin keeps an outage apart from the readers that begin with the peers' return.
	outageMargin = 50 * time.Millisecond
	// disklessFor is how long a peer without a disk counts as taking part. Its neighbors say so again in each syncEvery.
	disklessFor = 3 * syncEvery
	// noteTolerance is how far a clock may drift from its saved reading while messages are saved.
	noteTolerance = 100 * time.Millisecond

	// These kinds of note are only saved, and never sent.
	noteLinked  wire.NoteKind = "linked"  // the peer has had a neighbor
	noteDormant wire.NoteKind = "dormant" // clock Subject began Age ago, by a wall clock that may be far ahead
	noteStopped wire.NoteKind = "stopped" // it stopped Age ago, after Count outages, among peers without a disk
	noteDamaged wire.NoteKind = "damaged" // likewise, and found damaged records at its start
)

// Saves reports whether the log was restored, and so belongs to a peer with a disk.
func (g *Log) Saves() bool { return g.disk.saves }

// AmongDisks reports whether some peer of the mesh has a disk.
func (g *Log) AmongDisks() bool { return g.disk.inMesh }

// WasLinked reports whether this peer had a neighbor before it last stopped.
func (g *Log) WasLinked() bool { return g.disk.wasLinked }

// Met notes that a neighbor is there. The caller says so again and again of one that has no disk.
func (g *Log) Met(hasDisk bool) {
	if !g.disk.linked {
		g.disk.linked = true
		g.disk.joinedAt = g.memory.now
		g.disk.changes++
	}
	if !hasDisk && g.disk.saves {
		g.learnDiskless(g.memory.now)
	}
}

// learnDisks notes that some peer has a disk, and passes that on.
func (g *Log) learnDisks() {
	if g.disk.inMesh {
		return
	}
	g.disk.inMesh = true
	g.disk.joinedAt = g.memory.now
	for o := range g.all {
		o.roomy = true
	}
	g.memory.share(g.diskFact())
}

// learnDiskless notes when a peer without a disk took part, and passes that on now and then.
func (g *Log) learnDiskless(at time.Duration) {
	if at > g.disk.disklessAt+syncEvery {
		g.disk.disklessAt = at
		g.memory.share(fact{kind: wire.NoteDiskless, at: at})
	}
}

func (g *Log) hasDiskless() bool { return g.memory.now-g.disk.disklessAt < disklessFor }

func (g *Log) diskFact() fact {
	f := fact{kind: wire.NoteDisk, at: g.memory.now}
	if g.disk.saves {
		f.count = uint64(g.retain.Milliseconds())
	}
	return f
}

// diskFacts are what a new neighbor is told about disks. A mesh without any says nothing.
func (g *Log) diskFacts() (facts []fact) {
	if g.disk.inMesh {
		facts = append(facts, g.diskFact())
	}
	if g.hasDiskless() {
		facts = append(facts, fact{kind: wire.NoteDiskless, at: g.disk.disklessAt})
	}
	return facts
}

// notice is what a cursor has last yielded as the record of notes.
type notice struct {
	facts    []fact
	changes  uint64 // the sum of what may have changed them, when they were last looked at
	jumps    int    // the memory's
	followed bool   // messages were yielded since
}

// nextNote fills r with the record of notes, and reports whether that is to be saved. At rest it never is.
func (g *Log) nextNote(last *notice, r *Record) bool {
	mem := &g.memory
	changes := uint64(g.disk.changes+mem.shared+g.expired) + g.evicted
	if last.facts != nil && changes == last.changes {
		return false
	}
	last.changes = changes
	facts := g.savedFacts()
	same := func(a, b fact) bool {
		drifted := last.followed && a.kind != wire.NoteDiskless && (a.at-b.at).Abs() > noteTolerance
		return a.kind == b.kind && a.subject == b.subject && a.count == b.count && !drifted
	}
	if last.jumps == mem.jumps && slices.EqualFunc(facts, last.facts, same) {
		return false
	}
	*last = notice{facts: facts, changes: changes, jumps: mem.jumps}
	*r = Record{Note: true, Published: g.started.Add(mem.now)}
	for _, note := range mem.notes(facts) {
		r.Body = wire.AppendNote(r.Body, note)
	}
	return true
}

// savedFacts are those of the record of notes. Messages that are only awaited are not among them: they are on another disk, which
// may come back after any time.
func (g *Log) savedFacts() []fact {
	mem, d := &g.memory, &g.disk
	facts := []fact{mem.clocks.oldest.fact(wire.NoteClock)}
	for _, c := range mem.clocks.used {
		facts = append(facts, c.fact(wire.NoteUsed))
	}
	for _, c := range mem.clocks.dormant {
		if _, better := mem.clocks.shared(c.id); !better {
			facts = append(facts, c.fact(noteDormant))
		}
	}
	facts = append(facts, g.lateFacts()...)
	gone, _ := g.newestAbsences()
	for _, a := range gone {
		facts = append(facts, a.fact(wire.NoteGone))
	}
	if g.hasDiskless() {
		facts = append(facts, fact{kind: wire.NoteDiskless, at: d.disklessAt})
	}
	if d.linked || d.wasLinked && mem.now < maxAbsent {
		facts = append(facts, fact{kind: noteLinked})
	}
	if d.doubt.diskless {
		facts = append(facts, fact{kind: noteStopped, count: d.doubt.outages, at: d.doubt.since})
	}
	if d.doubt.damaged {
		facts = append(facts, fact{kind: noteDamaged, count: d.doubt.outages, at: d.doubt.since})
	}
	return facts
}

// recall takes the record of notes of a disk whose newest message was published at the given time.
func (g *Log) recall(s *Saved, newest time.Duration) {
	mem, d := &g.memory, &g.disk
	d.saves = true
	g.learnDisks()
	d.lastSaved = newest
	written := min(g.instant(s.note.Published), 0)
	if s.note.Note {
		d.lastSaved = max(newest, written)
	}
	d.doubt = doubt{damaged: s.Damaged, since: d.lastSaved, outages: All}
	for _, note := range decodeNotes(s.note.Body) {
		g.recallNote(note, written)
	}
	d.doubt.clock = mem.clocks.oldest
	d.doubt.outages = min(d.doubt.outages, g.outages())
	mem.reviewIn(0)
}

func (g *Log) recallNote(note wire.Note, written time.Duration) {
	d := &g.disk
	switch note.Kind {
	case wire.NoteClock, wire.NoteUsed, noteDormant:
		g.recallClock(note, written)
	case wire.NoteLate, wire.NoteGone:
		g.Learn(note, g.started.Add(written))
	case wire.NoteDiskless:
		d.doubt.diskless = true
	case noteLinked:
		d.wasLinked = true
	case noteStopped, noteDamaged: // the last run ended before it could tell
		d.doubt.diskless = d.doubt.diskless || note.Kind == noteStopped
		d.doubt.damaged = d.doubt.damaged || note.Kind == noteDamaged
		d.doubt.since = written - note.Age
		d.doubt.outages = note.Count
	}
}

// recallClock takes a saved clock. The wall clock tells how far it has gone on. If that is more than the retention, the wall
// clock may be years ahead, and no message depends on the reading: so only readers here use it. The same holds for a record that
// is so much older than the messages: damage has taken the later ones, and the wall clock may have jumped in between.
func (g *Log) recallClock(note wire.Note, written time.Duration) {
	if planted.On(planted.ForgetClocks) {
		return
	}
	mem := &g.memory
	c := clock{id: note.Subject, zero: written - note.Age, used: written}
	if note.Kind == wire.NoteUsed {
		c.used -= time.Duration(min(note.Count, uint64(wire.MaxTime.Milliseconds()))) * time.Millisecond
	}
	if note.Kind == noteDormant || g.hasExpired(g.disk.lastSaved) || g.disk.lastSaved-written > g.retain {
		mem.clocks.keepDormant(c)
		return
	}
	if note.Kind == wire.NoteClock {
		mem.learnClock(c)
	}
	mem.keepClock(c)
}

// decodeNotes reads the body of a record of notes, as far as it can.
func decodeNotes(body []byte) (notes []wire.Note) {
	var f wire.Frame
	for {
		n, err := wire.Decode(body, &f)
		if n == 0 || err != nil {
			return notes
		}
		body = body[n:]
		if note, ok := f.Note(); ok {
			notes = append(notes, note)
		}
	}
}

// outages is how many outages are known.
func (g *Log) outages() uint64 {
	for _, a := range g.memory.absences.gone {
		if a.publisher == outage {
			return a.seq
		}
	}
	return 0
}

// doubtLeft is what remains of the doubt about this peer's last stop, with all that neighbors have told.
func (g *Log) doubtLeft() doubt {
	mem, d := &g.memory, g.disk.doubt
	since := d.since
	if c, ok := mem.clocks.find(d.clock.id); ok { // the stop may have been longer than the wall clock said
		since += c.zero - d.clock.zero
	}
	d.diskless = d.diskless && mem.covers > since && g.outages() <= d.outages
	d.damaged = d.damaged && !g.disk.linked
	return d
}

func (d doubt) stands() bool { return (d.diskless || d.damaged) && !planted.On(planted.TrustDisks) }

// inDoubt reports whether this peer may yet declare an outage. That is decided evidenceFor after its start.
func (g *Log) inDoubt() bool { return g.disk.doubt.stands() && g.doubtLeft().stands() }

// reviewDoubt ends the doubt about this peer's last stop, or declares an outage once neighbors have had time to come. It
// reports whether it is too early for that.
func (g *Log) reviewDoubt() (doubting bool) {
	mem, d := &g.memory, &g.disk.doubt
	if !d.stands() {
		return false
	}
	g.disk.changes++
	*d = g.doubtLeft()
	switch {
	case !d.stands():
	case mem.now < evidenceFor:
		return true
	default:
		g.learnGone(absence{publisher: outage, seq: g.outages() + 1, published: max(mem.covers-outageMargin, d.since)})
		*d = doubt{}
	}
	return false
}
