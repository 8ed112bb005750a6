package journal

import (
	"math"
	"time"

	"hearsay/peer/wire"
)

// memory is what a peer knows of the mesh's past besides the messages in its log. Neighbors exchange it as notes.
type memory struct {
	now    time.Duration
	joined bool // a mesh feeds it; otherwise every position is taken at its word

	clocks   clocks
	absences absences

	covers time.Duration // since then, each message is either to be had or known to be absent
	mixed  bool          // a peer without notes has taken part, so a position's clock may have been lost on the way
	late   lateArrival
	lates  lateArrivals // in its place, where peers have disks
	jumps  int          // how often a clock has jumped

	shared       int           // how many facts were shared
	news         []fact        // for the neighbors
	reviewAt     time.Duration // when to look for absent messages, and send the news
	syncAt       time.Duration // when the neighbors are next told the oldest clock
	awaited      bool          // a resumed reader has waited for evidence,
	awaitedUntil time.Duration // and waits at least until then
}

// fact is a note with times as the log keeps them.
type fact struct {
	kind    wire.NoteKind
	subject uint64
	count   uint64
	at      time.Duration
	then    time.Duration // of the kinds whose count is a second age
}

// lateArrival sums up messages that reached some peer long after they were published, as when a partition heals.
type lateArrival struct {
	published time.Duration // the oldest of them
	arrived   time.Duration // the last of them
}

const (
	never   time.Duration = math.MaxInt64
	century               = 100 * 365 * 24 * time.Hour
	longAgo               = -century

	// MaxNotes is the most that Notes returns.
	MaxNotes = 5 + maxLate + maxClocks + 2*maxAbsences
	// maxNews is how many notes are passed on at a time, and newsDelay how long they are gathered. So a neighbor that
	// invents notes cannot flood the mesh. What does not fit is told on the next new link only.
	maxNews   = MaxNotes
	newsDelay = 50 * time.Millisecond
	// syncEvery is how often neighbors compare the oldest clock. Quartz clocks drift apart by some 60 ms in that time.
	syncEvery = 10 * time.Minute
	// lackingEvery is how often messages that are still to come are looked at, so that the wait for them ends on time. The
	// caller's sweeps are too rare for that where the retention is long.
	lackingEvery = 10 * time.Second
	// lateAfter is how long a message may take before it counts as a late arrival.
	lateAfter = time.Second
)

func newMemory() memory {
	return memory{late: lateArrival{longAgo, longAgo}, reviewAt: never, syncAt: syncEvery}
}

// Join says that the log belongs to a peer in a mesh, which begins as the given origin. From then on the caller exchanges
// Notes and News with the neighbors, calls Advance whenever time has passed, and has the readers read at each Deadline.
func (g *Log) Join(self wire.Origin) {
	g.memory.joined = true
	g.memory.clocks.oldest = clock{id: Publisher(self)}
}

// Advance lets time pass.
func (g *Log) Advance(now time.Time) { g.memory.now = max(g.memory.now, g.instant(now)) }

// instant converts a time. The bounds keep sums from overflowing, whatever a position says.
func (g *Log) instant(t time.Time) time.Duration { return bounded(t.Sub(g.started)) }

func bounded(d time.Duration) time.Duration { return min(max(d, -century), century) }

// Deadline is when News must be called next, and the readers must read. The zero time means never.
func (g *Log) Deadline() time.Time {
	mem := &g.memory
	next := mem.reviewAt
	if mem.awaited {
		for _, at := range []time.Duration{mem.awaitedUntil, holdFor, evidenceFor} {
			if mem.now < at {
				next = min(next, at)
			}
		}
	}
	if next == never {
		return time.Time{}
	}
	return g.started.Add(next)
}

// Review has the log soon look for messages that were announced and have not come.
func (g *Log) Review() { g.memory.reviewIn(newsDelay) }

func (mem *memory) reviewIn(d time.Duration) { mem.reviewAt = min(mem.reviewAt, mem.now+d) }

// share has the neighbors told a fact.
func (mem *memory) share(f fact) {
	mem.shared++
	if mem.joined && len(mem.news) < maxNews {
		mem.news = append(mem.news, f)
		mem.reviewIn(newsDelay)
	}
}

// News does what is due, and returns the notes for all neighbors.
func (g *Log) News() []wire.Note {
	mem := &g.memory
	if mem.now < mem.reviewAt {
		return nil
	}
	again := g.reviewAbsences()
	doubting := g.reviewDoubt()
	if mem.now >= mem.syncAt {
		mem.syncAt = mem.now + syncEvery
		mem.share(mem.clocks.oldest.fact(wire.NoteClock))
	}
	notes := mem.notes(mem.news)
	mem.news = nil
	mem.reviewAt = never
	if again {
		mem.reviewIn(shareAfter)
	}
	if doubting {
		mem.reviewIn(evidenceFor - mem.now)
	}
	if mem.absences.lacking {
		mem.reviewIn(lackingEvery)
	}
	return notes
}

// Notes returns all that a new neighbor is told.
func (g *Log) Notes() []wire.Note {
	mem := &g.memory
	facts := append(g.diskFacts(), mem.clocks.oldest.fact(wire.NoteClock), mem.coverage())
	facts = append(facts, g.lateFacts()...)
	for _, c := range mem.clocks.used {
		facts = append(facts, c.fact(wire.NoteUsed))
	}
	gone, lacking := g.newestAbsences()
	for _, a := range gone {
		facts = append(facts, a.fact(wire.NoteGone))
	}
	for _, a := range lacking {
		facts = append(facts, a.fact(wire.NoteLacks))
	}
	return mem.notes(facts)
}

// notes turns the times of facts into ages, which mean the same at every peer.
func (mem *memory) notes(facts []fact) []wire.Note {
	var notes []wire.Note
	for _, f := range facts {
		note := wire.Note{Kind: f.kind, Subject: f.subject, Count: f.count, Age: mem.now - f.at}
		if f.kind == wire.NoteUsed || f.kind == wire.NoteLate {
			note.Count = uint64(max(mem.now-f.then, 0).Milliseconds())
		}
		notes = append(notes, note)
	}
	return notes
}

// Learn takes a neighbor's note, which arrived at the given time.
func (g *Log) Learn(note wire.Note, arrived time.Time) {
	mem := &g.memory
	now := min(g.instant(arrived), mem.now)
	at := now - note.Age
	then := now - time.Duration(min(note.Count, uint64(wire.MaxTime.Milliseconds())))*time.Millisecond
	switch note.Kind {
	case wire.NoteClock:
		g.noteJump(note.Kind, clock{id: note.Subject, zero: at})
		mem.learnClock(clock{id: note.Subject, zero: at})
	case wire.NoteUsed:
		g.noteJump(note.Kind, clock{id: note.Subject, zero: at, used: then})
		mem.keepClock(clock{id: note.Subject, zero: at, used: then})
	case wire.NoteCovers:
		mem.cover(at, note.Count > 0)
	case wire.NoteGone:
		g.learnGone(absence{publisher: note.Subject, seq: note.Count, published: at})
	case wire.NoteLacks:
		g.expect(absence{publisher: note.Subject, seq: note.Count, published: at})
	case wire.NoteLate:
		g.arrivedLate(at, then)
	case wire.NoteDisk:
		g.learnDisks()
	case wire.NoteDiskless:
		g.learnDiskless(at)
	}
}

// LearnGoneThere is Learn for a note that a message is gone, from a neighbor that keeps less than this peer. Another one may have
// the message, so readers are told only if it does not come soon.
func (g *Log) LearnGoneThere(note wire.Note, arrived time.Time) {
	a := absence{publisher: note.Subject, seq: note.Count, published: min(g.instant(arrived), g.memory.now) - note.Age}
	if a.publisher == outage || g.hasExpired(a.published) {
		g.learnGone(a)
		return
	}
	a.unlikely = true
	a.had = g.had(a.publisher)
	g.expect(a)
}

// LearnUptime takes all that a neighbor without notes tells: when it started. It says nothing of what has expired.
func (g *Log) LearnUptime(started time.Time) {
	g.memory.cover(max(g.instant(started), g.memory.now-g.retain), true)
}

func (mem *memory) cover(since time.Duration, mixed bool) {
	news := since < mem.covers-clockTolerance || mixed && !mem.mixed
	mem.covers = min(mem.covers, since)
	mem.mixed = mem.mixed || mixed
	if news {
		mem.share(mem.coverage())
	}
}

func (mem *memory) coverage() fact {
	f := fact{kind: wire.NoteCovers, at: mem.covers}
	if mem.mixed {
		f.count = 1
	}
	return f
}

// noteArrival looks at a new message that has come now.
func (g *Log) noteArrival(published, now time.Duration) {
	if published >= 0 && now-published > lateAfter {
		g.arrivedLate(published, now)
	}
}

// arrivedLate adds to the late arrivals. Those that are more than a retention window apart do not add up.
func (g *Log) arrivedLate(published, arrived time.Duration) {
	if l := (lateArrival{published, arrived}); g.disk.inMesh {
		if g.memory.lates.add(l) {
			g.memory.share(l.fact())
		}
		return
	}
	late := &g.memory.late
	if arrived < late.arrived-g.retain {
		return
	}
	sum := lateArrival{published, max(arrived, late.arrived)}
	if arrived-late.arrived < g.retain {
		sum.published = max(min(published, late.published), sum.arrived-g.retain)
	}
	if sum.arrived > late.arrived+lateAfter || sum.published < late.published-lateAfter {
		*late = sum
		g.memory.share(late.fact())
	}
}

func (l lateArrival) fact() fact { return fact{kind: wire.NoteLate, at: l.published, then: l.arrived} }
