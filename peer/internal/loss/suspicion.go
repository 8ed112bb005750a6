package loss

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// A new date (doubt.go) helps only the readers of the peers that gave it. A resumed reader may be at a peer that has the old date.
// Its own start may also have been through an outage that was longer than guessed, which no date of a message can make up for. So a
// peer that gets a message which may be such a reader's tells the mesh between which times that reader began. The reader gets a gap.

const (
	// noteSuspect is a suspicion. Age is that of suspicion.until, Count is that of suspicion.arrived in milliseconds, and Subject is
	// the time from suspicion.from to suspicion.until in milliseconds.
	noteSuspect wire.NoteKind = "suspect"
	// noteAlone is only saved, and never sent. No reader has begun at this peer, or beside it, for the time of Age.
	noteAlone wire.NoteKind = "alone"
)

// suspicion says that a reader which began between two times may take a message for older than its start, and be wrong.
type suspicion struct {
	from, until time.Duration
	arrived     time.Duration // when the message came; a reader that had read everything later has been told
	redated     bool          // this peer has the message at its latest date, so the readers that began here get it
}

func (s suspicion) fact() fact {
	return fact{kind: noteSuspect, at: s.until, second: s.arrived, subject: inMillis(s.until - s.from)}
}

func (f fact) suspicion() suspicion {
	return suspicion{from: f.at - ofMillis(f.subject), until: f.at, arrived: f.second}
}

// covers reports whether s says about all that other does.
func (s suspicion) covers(other suspicion) bool {
	return s.from <= other.from+clockTolerance && other.until <= s.until+timeError && other.arrived <= s.arrived+lateAfter
}

func (s suspicion) union(other suspicion) suspicion {
	return suspicion{min(s.from, other.from), max(s.until, other.until), max(s.arrived, other.arrived), s.redated && other.redated}
}

// suspicions are all that a peer knows of.
type suspicions struct {
	list    []suspicion // in the order of their arrivals
	pending *suspicion  // the sum of this peer's own since the last review, so that a long catch-up makes few notes
}

func (all *suspicions) facts() (facts []fact) {
	for _, s := range all.list {
		facts = append(facts, s.fact())
	}
	return facts
}

// learnSuspicion adds a suspicion, and passes news on. At the limit the two oldest become one.
func (e *Evidence) learnSuspicion(s suspicion) {
	all := &e.suspicions
	if slices.ContainsFunc(all.list, func(known suspicion) bool { return known.covers(s) }) {
		return
	}
	all.list = append(all.list, s)
	slices.SortStableFunc(all.list, func(a, b suspicion) int { return cmp.Compare(a.arrived, b.arrived) })
	if len(all.list) > e.limits.suspicions {
		e.overflow(limitSuspicions)
		all.list[1] = all.list[1].union(all.list[0])
		all.list = slices.Delete(all.list, 0, 1)
	}
	e.share(s.fact())
}

// suspect notes a suspicion of this peer's own.
func (e *Evidence) suspect(s suspicion) {
	if earlier := e.suspicions.pending; earlier != nil {
		s = s.union(*earlier)
	}
	e.suspicions.pending = &s
	e.reviewIn(newsDelay)
}

func (e *Evidence) reviewSuspicions() {
	if s := e.suspicions.pending; s != nil {
		e.suspicions.pending = nil
		e.learnSuspicion(*s)
	}
}

// exposure is the time before this peer's start in which a reader may have begun at it, or at a peer that was linked to it.
type exposure struct {
	until time.Duration // when that time ended

	linked    bool          // the peer has a neighbor now
	hasReader bool          // a reader with a position has begun in this run
	endedAt   time.Duration // when the peer last had a neighbor, or a run with such a reader ended
}

// facts has a fact unless a reader may begin now. Without one, the exposure lasts until the folder's last record.
func (x *exposure) facts() []fact {
	if x.linked || x.hasReader {
		return nil
	}
	return []fact{{kind: noteAlone, at: x.endedAt}}
}

// HasNeighbors says whether the peer has a neighbor now.
func (e *Evidence) HasNeighbors(linked bool) {
	if x := &e.exposure; linked != x.linked {
		x.linked = linked
		x.endedAt = e.now
		e.revision++
	}
}

// ReaderBegins says that a reader gets its first position. For publishers without a mark, such a reader begins with this run.
func (e *Evidence) ReaderBegins() {
	if !e.exposure.hasReader {
		e.exposure.hasReader = true
		e.revision++
	}
}

// Dated says that this peer takes a message at a date, which Date has moved forward by so much.
func (e *Evidence) Dated(claim *Claim, seq uint64, date, moved time.Duration) {
	if moved > 0 {
		e.suspect(suspicion{from: date - moved, until: date, arrived: e.now, redated: true})
	}
	x := &e.exposure
	guess := date - moved
	mayHaveKnown := seq <= claim.restored || guess <= e.watermark.at
	if guess < x.until && !mayHaveKnown {
		e.suspect(suspicion{from: guess, until: x.until, arrived: e.now})
	}
}

// mayPassOver reports whether a suspected message may seem older than the start of a resumed reader. A reader gets the messages since
// its first peer started, but is told of absent ones only since it came itself.
func (c *Cursor) mayPassOver(e *Evidence, s suspicion) bool {
	ahead := c.resumed.ahead
	if s.from < c.Since+ahead {
		return true
	}
	untold := func(a absence) bool {
		suspected := a.publisher != outage && s.from-timeError <= a.published && a.published <= s.until
		return suspected && a.published < c.ReportFrom-c.margin+ahead
	}
	return c.ReportFrom-c.margin <= s.until && slices.ContainsFunc(e.absences.gone, untold)
}

// reportSuspicions gives a resumed reader a gap, once, if it may have passed over a message that is younger than it looks.
func (c *Cursor) reportSuspicions(e *Evidence) {
	from := c.resumed
	if len(e.suspicions.list) == 0 || from.method == atStart || planted.On(planted.SilentSuspicion) {
		return
	}
	// An idle folder saves nothing, so after an outage that was guessed too short its clock passes the same readings again. The
	// position may then seem newer than it is, by as much as the wall clock of its writer was off.
	readUntil := c.ReadUntil(e) - Bounded(from.move.Shift).Abs()
	told := max(readUntil-lateAfter, from.suspectedUntil)
	for _, s := range e.suspicions.list {
		getsThem := s.redated && c.unmarkedFrom >= 0
		if s.arrived > told && c.Since <= s.until && !getsThem && c.mayPassOver(e, s) {
			from.suspectedUntil = e.now + lateAfter
			if !c.gapPending {
				c.Flag(WrongClock)
			}
			return
		}
	}
}
