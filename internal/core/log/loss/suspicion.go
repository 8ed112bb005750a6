package loss

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// Correcting a message's date (doubt.go) helps only the readers at the peers that made the correction. A reader may resume at a
// peer that still has the old date. The reader's own start time may also be wrong, if a downtime since then was longer than
// estimated. No correction of the message's date can compensate for that.
//
// So when a peer receives a message that such a reader might skip, it sends a suspicion to the mesh: the range of start times
// that are affected. A resumed reader that started in that range gets a gap.

const (
	// noteSuspect is the kind of note that carries a suspicion. Age is the age of suspicion.until. Count is the age of
	// suspicion.arrived in milliseconds. Subject is the time from suspicion.from to suspicion.until in milliseconds.
	noteSuspect wire.NoteKind = "suspect"
	// noteAlone is only saved, and never sent. It means that no reader has started at this peer or its neighbors for the
	// duration Age.
	noteAlone wire.NoteKind = "alone"
)

// suspicion is a range of start times. A reader that started in this range may skip a message that wrongly seems older than the
// reader's start.
type suspicion struct {
	from, until time.Duration
	arrived     time.Duration // when the message arrived; a reader that was up to date after this time already got its gap
	redated     bool          // this peer gave the message its latest possible date, so readers that started here do get it
}

func (s suspicion) fact() fact {
	return fact{kind: noteSuspect, at: s.until, second: s.arrived, subject: inMillis(s.until - s.from)}
}

func (f fact) suspicion() suspicion {
	return suspicion{from: f.at - ofMillis(f.subject), until: f.at, arrived: f.second}
}

// covers reports whether s includes other, within a tolerance.
func (s suspicion) covers(other suspicion) bool {
	return s.from <= other.from+clockTolerance && other.until <= s.until+timeError && other.arrived <= s.arrived+lateAfter
}

func (s suspicion) union(other suspicion) suspicion {
	return suspicion{min(s.from, other.from), max(s.until, other.until), max(s.arrived, other.arrived), s.redated && other.redated}
}

// suspicions holds all suspicions that a peer knows of.
type suspicions struct {
	list []suspicion // sorted by suspicion.arrived
	// pending is the union of this peer's own suspicions since the last review. Merging them keeps the number of notes small
	// during a long catch-up.
	pending *suspicion
}

func (all *suspicions) facts() (facts []fact) {
	for _, s := range all.list {
		facts = append(facts, s.fact())
	}
	return facts
}

// learnSuspicion adds a suspicion, and forwards it to the neighbors if it is new. At the limit, the two oldest are merged.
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

// suspect records a suspicion that this peer has raised itself.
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

// exposure is the period before this run in which a reader may have started at this peer, or at a peer that was linked to it.
type exposure struct {
	until time.Duration // when the period ended

	linked    bool          // the peer has a neighbor now
	hasReader bool          // a reader with a position has started in this run
	endedAt   time.Duration // when the peer last had a neighbor, or when the last run that had a reader with a position ended
}

// facts returns the end of the exposure as a fact to save. It returns nil while the peer has a neighbor or a reader. If the
// fact is missing after a restart, the exposure lasts until the folder's last record.
func (x *exposure) facts() []fact {
	if x.linked || x.hasReader {
		return nil
	}
	return []fact{{kind: noteAlone, at: x.endedAt}}
}

// HasNeighbors records whether the peer has a neighbor now.
func (e *Evidence) HasNeighbors(linked bool) {
	if x := &e.exposure; linked != x.linked {
		x.linked = linked
		x.endedAt = e.now
		e.revision++
	}
}

// ReaderBegins records that a reader gets its first position. For publishers without a mark, such a reader starts at the
// beginning of this run.
func (e *Evidence) ReaderBegins() {
	if !e.exposure.hasReader {
		e.exposure.hasReader = true
		e.revision++
	}
}

// Dated records that this peer accepts a message with the given date, and raises suspicions if necessary. moved is how far Date
// has moved the date forward.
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

// maySkip reports whether a message that s describes may seem older than the start of a resumed reader. Two start times
// matter. The reader gets the messages since its first peer started, but gets loss reports only since it first connected.
func (c *Cursor) maySkip(e *Evidence, s suspicion) bool {
	ahead := c.resumed.ahead
	if s.from < c.Since+ahead {
		return true
	}
	untold := func(a absence) bool {
		suspected := a.publisher != outagePublisher && s.from-timeError <= a.published && a.published <= s.until
		return suspected && a.published < c.ReportFrom-c.margin+ahead
	}
	return c.ReportFrom-c.margin <= s.until && slices.ContainsFunc(e.absences.gone, untold)
}

// reportSuspicions gives a resumed reader one gap if it may have skipped a message that is newer than its date says.
func (c *Cursor) reportSuspicions(e *Evidence) {
	from := c.resumed
	if len(e.suspicions.list) == 0 || from.method == atStart || planted.On(planted.SilentSuspicion) {
		return
	}
	// An idle peer saves nothing. So if it underestimates its downtime, its clock repeats readings that it has already shown.
	// The position may then seem newer than it is, by the error of the wall clock of the peer that wrote it.
	readUntil := c.ReadUntil(e) - Bounded(from.move.Shift).Abs()
	told := max(readUntil-lateAfter, from.suspectedUntil)
	for _, s := range e.suspicions.list {
		getsThem := s.redated && c.unmarkedFrom >= 0
		if s.arrived > told && c.Since <= s.until && !getsThem && c.maySkip(e, s) {
			from.suspectedUntil = e.now + lateAfter
			if !c.gapPending {
				c.Flag(WrongClock)
			}
			return
		}
	}
}
