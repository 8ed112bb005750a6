package loss

import (
	"slices"
	"time"

	"hearsay/peer/wire"
)

// fact is a note whose times count from the peer's start. On the wire they are ages, which mean the same at every peer.
type fact struct {
	kind    wire.NoteKind
	subject uint64        // a clock or a publisher
	count   uint64        // the note's Count, unless that is a second age
	at      time.Duration // the time of the note's Age
	second  time.Duration // the time of the note's Count, for the kinds "used", "late" and "suspect"
}

const (
	// MaxNotes is the most that Notes returns: five single ones, the watermark, and the tables.
	MaxNotes = 6 + maxDoubts + maxSuspicions + maxLate + maxClocks + 2*maxAbsences
	// MaxShortNotes is the most that ShortNotes returns, and how many notes a peer of release 0.3 takes on a new link.
	MaxShortNotes = 5 + maxLate + maxClocks + 2*shortAbsences
	// shortAbsences is how many absences of each kind such a peer keeps.
	shortAbsences = 32
	// retellEvery is how often the neighbors may be told everything anew.
	retellEvery = time.Second
	// newsDelay is how long news are gathered before they are sent.
	newsDelay = 50 * time.Millisecond
	// syncEvery is how often neighbors compare the oldest clock. Quartz clocks drift apart by some 60 ms in that time.
	syncEvery = 10 * time.Minute
	// lackingEvery is how often messages that are still to come are looked at, so that the wait for them ends on time. The
	// log's sweeps are too rare for that where the retention is long.
	lackingEvery = 10 * time.Second
)

// share has the neighbors told a fact.
func (e *Evidence) share(f fact) {
	e.revision++
	if !e.joined {
		return
	}
	e.reviewIn(newsDelay)
	if len(e.news) < e.limits.news {
		e.news = append(e.news, f)
	} else if !e.retell {
		e.retell = true
		e.overflow(limitNews)
	}
}

// News does what is due, and returns the notes for all neighbors.
func (e *Evidence) News(log Log) []wire.Note {
	if e.now < e.reviewAt {
		return nil
	}
	unshared := e.reviewAbsences(log)
	undecided := e.reviewStop(log)
	e.reviewSuspicions()
	if e.now >= e.syncAt {
		e.syncAt = e.now + syncEvery
		e.share(e.clocks.oldest.fact(wire.NoteClock))
	}
	repeatAt := e.repeatClocks()
	notes := e.asNotes(e.news)
	e.news = nil
	e.reviewAt = repeatAt
	if e.retell && e.now >= e.retellAt {
		e.retell = false
		e.retellAt = e.now + retellEvery
		notes = append(notes, e.Notes(log)...)
	}
	if e.retell {
		e.reviewIn(e.retellAt - e.now)
	}
	if unshared {
		e.reviewIn(shareAfter)
	}
	if undecided {
		e.reviewIn(evidenceFor - e.now)
	}
	if e.absences.lacking {
		e.reviewIn(lackingEvery)
	}
	return notes
}

// Notes returns all that a new neighbor is told. What a peer of release 0.3 can use comes first, since it ignores the rest.
func (e *Evidence) Notes(log Log) []wire.Note {
	gone, mark := e.goneHere(log, e.limits.absences)
	lacking := e.lackingHere(log, e.limits.absences)
	goneFirst := min(len(gone), shortAbsences)
	lackingFirst := min(len(lacking), shortAbsences)
	return e.asNotes(slices.Concat(
		e.openingFacts(), gone[:goneFirst].facts(wire.NoteGone), lacking[:lackingFirst].facts(wire.NoteLacks),
		gone[goneFirst:].facts(wire.NoteGone), lacking[lackingFirst:].facts(wire.NoteLacks), mark.facts(),
		e.doubts.facts(0), e.suspicions.facts(),
	))
}

// ShortNotes is Notes in at most MaxShortNotes. It names fewer absences, and so has a higher watermark.
func (e *Evidence) ShortNotes(log Log) []wire.Note {
	gone, mark := e.goneHere(log, shortAbsences)
	lacking := e.lackingHere(log, shortAbsences-1)
	return e.asNotes(slices.Concat(e.openingFacts(), gone.facts(wire.NoteGone), lacking.facts(wire.NoteLacks), mark.facts()))
}

// openingFacts are all but the absences.
func (e *Evidence) openingFacts() []fact {
	single := []fact{e.clocks.oldest.fact(wire.NoteClock), e.coverage.fact()}
	return slices.Concat(e.diskFacts(), single, e.late.facts(), e.clocks.usedFacts())
}

func (c coverage) fact() fact {
	f := fact{kind: wire.NoteCovers, at: c.since}
	if c.mixed {
		f.count = 1
	}
	return f
}

func (e *Evidence) asNotes(facts []fact) []wire.Note {
	var notes []wire.Note
	for _, f := range facts {
		note := wire.Note{Kind: f.kind, Subject: f.subject, Count: f.count, Age: e.now - f.at}
		if f.kind == wire.NoteUsed || f.kind == wire.NoteLate || f.kind == noteSuspect {
			note.Count = uint64(max(e.now-f.second, 0).Milliseconds())
		}
		notes = append(notes, note)
	}
	return notes
}

// asFact converts a note that was made at the given time.
func asFact(note wire.Note, made time.Duration) fact {
	secondAge := time.Duration(min(note.Count, uint64(wire.MaxTime.Milliseconds()))) * time.Millisecond
	return fact{kind: note.Kind, subject: note.Subject, count: note.Count, at: made - note.Age, second: made - secondAge}
}

// Learn takes a neighbor's note, which arrived at the given time.
func (e *Evidence) Learn(log Log, note wire.Note, arrived time.Time) {
	e.learn(log, asFact(note, min(e.instant(arrived), e.now)))
}

func (e *Evidence) learn(log Log, f fact) {
	switch f.kind {
	case wire.NoteClock:
		c := Clock{ID: f.subject, Zero: f.at}
		e.takeJump(f.kind, c)
		e.learnClock(c)
	case wire.NoteUsed:
		c := Clock{ID: f.subject, Zero: f.at, lastUsed: f.second}
		e.takeJump(f.kind, c)
		e.keepClock(c)
	case wire.NoteCovers:
		e.cover(coverage{since: f.at, mixed: f.count > 0})
	case wire.NoteGone:
		e.learnGone(log, f.absence())
	case wire.NoteLacks:
		e.expect(log, f.absence())
	case wire.NoteDropped:
		e.learnWatermark(f.at)
	case wire.NoteLate:
		e.arrivedLate(lateArrival{published: f.at, arrived: f.second})
	case noteSuspect:
		e.learnSuspicion(f.suspicion())
	case wire.NoteDisk:
		e.learnDisks()
		if !e.disks.saves || f.count > uint64(e.retain.Milliseconds()) {
			e.disks.outlasted = true
		}
	case wire.NoteDiskless:
		e.learnDiskless(f.at)
	}
}

// LearnGoneThere is Learn for a note that a message is gone, from a neighbor that keeps less than this peer. Another one may
// have the message, so readers are told only if it does not come soon.
func (e *Evidence) LearnGoneThere(log Log, note wire.Note, arrived time.Time) {
	a := asFact(note, min(e.instant(arrived), e.now)).absence()
	if a.publisher == outage || e.HasExpired(a.published) {
		e.learnGone(log, a)
		return
	}
	a.unlikely = true
	a.lastHere = e.lastHere(log, a.publisher)
	e.expect(log, a)
}
