package loss

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// A reader skips the messages that are older than its start time. After a restart, timestamps depend on an estimate of the
// downtime, so a new message can wrongly seem that old. Evidence.Date corrects the timestamp, but that is not always enough.
// The reader may resume at a peer that has the uncorrected timestamp. Or the reader's own start time may be wrong, because a
// later downtime was underestimated.
//
// So when a peer receives a message that such a reader might skip, it sends the affected range of start times to the mesh. This
// range is called a suspicion. A resumed reader that started in the range is warned that it may have lost messages.

const (
	// noteSuspect is the kind of note that warns of a message that readers may skip because its timestamp is wrong. The note
	// encodes the struct suspicion. Age is the age of suspicion.until. Count is the age of suspicion.arrived in milliseconds.
	// Subject is the time from suspicion.from to suspicion.until in milliseconds.
	noteSuspect wire.NoteKind = "suspect"
	// noteAlone is only saved, and never sent. It means that no reader has started at this peer or its neighbors for the
	// duration Age.
	noteAlone wire.NoteKind = "alone"
)

// suspicion describes a message whose timestamp may be too early. A reader that started between from and until may skip the
// message, because it wrongly seems older than the reader's start.
type suspicion struct {
	from, until time.Duration
	arrived     time.Duration // when the message arrived; a reader that has caught up since then was already warned
	redated     bool          // this peer moved the timestamp forward, so readers that started here do get the message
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
	// pending merges the entries that this peer has created since the last call of reviewSuspicions. Sending them as one note
	// keeps the traffic low during a long catch-up.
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

// suspect records that this peer has received a message that some readers may skip. reviewSuspicions later notifies the
// neighbors.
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

// exposure tracks the latest time before this run at which a reader may have started, at this peer or at a peer that was linked
// to it. If a message from before that time arrives only now, such a reader may skip it.
type exposure struct {
	until time.Duration // the latest possible start of such a reader

	linked    bool          // the peer has a neighbor now
	hasReader bool          // a reader with a position has started in this run
	endedAt   time.Duration // when the peer last had a neighbor, or when the last run that had a reader with a position ended
}

// facts returns x.endedAt in the form in which it is saved. It returns nil while the peer has a neighbor or a reader with a
// position. After a restart, the peer then assumes that readers may have started until the folder's last record.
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

// ReaderBegins records that a reader has got its first position in this run. After a restart, the peer must then allow for
// readers that started during this run; see exposure.
func (e *Evidence) ReaderBegins() {
	if !e.exposure.hasReader {
		e.exposure.hasReader = true
		e.revision++
	}
}

// Dated records that this peer stores a message under the timestamp date. moved is how far Date has moved that timestamp
// forward. If some readers may skip the message as older than their start, Dated arranges for them to be warned.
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

// Redated records that a neighbor dates a missing message, which this peer took to be no newer than
// assumed. If the date is clearly later, a downtime was overestimated. Readers that started in
// between may have passed over the message, so they are warned.
func (e *Evidence) Redated(assumed, date time.Duration) {
	if e.disks.inMesh && assumed < 0 && date > assumed+Slack {
		e.suspect(suspicion{from: assumed, until: date, arrived: e.now})
	}
}

// maySkip reports whether a resumed reader may overlook the message that s describes, because the message's timestamp is too
// early. There are two ways. The message may seem older than c.Since, so that it is not delivered. Or it may be lost and seem
// older than c.ReportFrom, so that the loss is not reported.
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
	// The position may seem newer than it is. An idle peer does not save its clock reading. If it then restarts and
	// underestimates its downtime, its shared clock goes back and repeats earlier readings. The error is at most that of the
	// wall clock, which move.Shift measures, so subtract that.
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
