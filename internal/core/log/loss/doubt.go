package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// A peer tells its neighbors of its doubts (timing.Doubt). When a neighbor first learns of a message from that peer, it
// calculates the latest possible publication time. If one of the neighbor's readers may have started before that time, the
// neighbor uses it as the message's date, so the reader gets the message.

// NoteDoubt is the kind of note in which a peer reports that its older message timestamps are only estimates. The note encodes
// a timing.Doubt. Age is the age of Until. Count is By in milliseconds. Subject is the time from Until to Latest in milliseconds.
const NoteDoubt wire.NoteKind = "doubt"

func doubtFact(d timing.Doubt) fact {
	return fact{kind: NoteDoubt, at: d.Until, count: inMillis(d.By), subject: inMillis(d.Latest - d.Until)}
}

func (f fact) doubt() timing.Doubt {
	return timing.Doubt{Until: f.at, By: ofMillis(f.count), Latest: f.at + ofMillis(f.subject)}
}

// addDoubt adds d to all, and reports whether d contained new information.
func (e *Evidence) addDoubt(all *timing.Doubts, d timing.Doubt) bool {
	isNews, merged := all.Add(d, e.Now(), e.limits.doubts)
	if merged {
		e.overflow(limitDoubts)
	}
	return isNews
}

// doubtFacts returns the peer's doubts in the form in which they are sent or saved. It first adds outage, an estimated downtime,
// to the possible error of each entry.
func (e *Evidence) doubtFacts(outage time.Duration) (facts []fact) {
	for _, d := range e.doubts.All() {
		facts = append(facts, doubtFact(d.After(outage)))
	}
	return facts
}

// LearnDoubt processes a NoteDoubt that arrived from a neighbor at the given time. It adds the note's content to theirs, which
// records how uncertain that neighbor's timestamps are.
func (e *Evidence) LearnDoubt(theirs *timing.Doubts, note wire.Note, arrived time.Time) {
	e.addDoubt(theirs, asFact(note, min(e.Instant(arrived), e.Now())).doubt())
}

// adopt is called when this peer stores a message under a timestamp that the neighbor has only estimated. This peer's
// timestamps are then equally uncertain, so adopt copies the neighbor's entries to e.doubts. It sends them on immediately,
// because the other neighbors need them before they learn of the message.
func (e *Evidence) adopt(theirs *timing.Doubts) {
	for _, d := range theirs.All() {
		if e.addDoubt(&e.doubts, d) {
			e.share(doubtFact(d))
			e.reviewIn(0)
		}
	}
}

// horizon returns the time since which this peer would have received every message in its part of the mesh. The peer needs some
// time to catch up with its first neighbors. Until then, horizon returns 0, which is the peer's start.
func (e *Evidence) horizon() time.Duration {
	if e.informedAt < e.Now()-goneAtNeighborWait {
		return e.coverage.since
	}
	return 0
}

// Date returns the publication time that this peer assigns to a message that a neighbor announces or sends. Normally that is
// published, the neighbor's timestamp.
//
// If theirs says that published is only an estimate, the message may really be newer. If it could be newer than e.horizon(),
// some reader may expect it. Date then returns the latest possible publication time, so that no reader skips it as too old.
func (e *Evidence) Date(theirs *timing.Doubts, p Publisher, seq uint64, published time.Duration) time.Duration {
	if seq <= p.Claim.old {
		return published
	}
	latest := min(theirs.Latest(published), e.Now())
	if seq <= p.Last { // the message cannot be newer than the publisher's last message
		latest = min(latest, p.Published)
	}
	guessed := latest > published
	if guessed && latest > e.horizon() {
		return latest
	}
	if guessed {
		e.adopt(theirs)
	}
	if guessed || published <= 0 {
		p.Claim.old = seq
	}
	return published
}

// DateNote applies Date to a note about messages that are gone or missing. It returns other notes unchanged.
func (e *Evidence) DateNote(log Log, theirs *timing.Doubts, note wire.Note, arrived time.Time) wire.Note {
	if note.Kind == wire.NoteDropped {
		return e.dateWatermark(log, theirs, note, arrived)
	}
	if note.Kind != wire.NoteGone && note.Kind != wire.NoteLacks || note.Subject == outagePublisher {
		return note
	}
	a := asFact(note, min(e.Instant(arrived), e.Now())).absence()
	mayMatter := theirs.Concern(a.published) || a.published < e.exposure.until
	if !mayMatter || a.seq <= max(e.lastKnown(log, a.publisher), e.forgotten.find(a.publisher).old) {
		return note
	}
	claim := new(Claim)
	date := e.Date(theirs, Publisher{Claim: claim}, a.seq, a.published)
	e.Dated(claim, a.seq, date, date-a.published)
	note.Age -= date - a.published
	return note
}

// OutageWasLonger records how far the wall clock has been set forward since the peer started. The clock was behind by that
// much, so the last downtime was longer than estimated. At the next start, the saved messages of earlier runs will seem older
// by that amount. So the clock readings and error bounds that are saved from now on get the same correction.
func (e *Evidence) OutageWasLonger(by time.Duration) {
	if e.correction.Lengthen(by) {
		e.revision++
	}
}
