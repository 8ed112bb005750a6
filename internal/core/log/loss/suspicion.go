package loss

import (
	"slices"
	"time"

	"hearsay/internal/core/log/timing"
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
	// encodes a timing.Suspicion. Age is the age of Until. Count is the age of Arrived in milliseconds.
	// Subject is the time from From to Until in milliseconds.
	noteSuspect wire.NoteKind = "suspect"
	// noteAlone is only saved, and never sent. It means that no reader has started at this peer or its neighbors for the
	// duration Age.
	noteAlone wire.NoteKind = "alone"
)

func suspicionFact(s timing.Suspicion) fact {
	return fact{kind: noteSuspect, at: s.Until, second: s.Arrived, subject: inMillis(s.Until - s.From)}
}

func (f fact) suspicion() timing.Suspicion {
	return timing.Suspicion{From: f.at - ofMillis(f.subject), Until: f.at, Arrived: f.second}
}

func (e *Evidence) suspicionFacts() (facts []fact) {
	for _, s := range e.suspicions.All() {
		facts = append(facts, suspicionFact(s))
	}
	return facts
}

// learnSuspicion adds a suspicion, and forwards it to the neighbors if it is new.
func (e *Evidence) learnSuspicion(s timing.Suspicion) {
	isNews, merged := e.suspicions.Add(s, e.limits.suspicions)
	if merged {
		e.overflow(limitSuspicions)
	}
	if isNews {
		e.share(suspicionFact(s))
	}
}

// suspect records that this peer has received a message that some readers may skip. reviewSuspicions later notifies the
// neighbors.
func (e *Evidence) suspect(s timing.Suspicion) {
	e.suspicions.AddPending(s)
	e.reviewIn(newsDelay)
}

func (e *Evidence) reviewSuspicions() {
	if s, ok := e.suspicions.TakePending(); ok {
		e.learnSuspicion(s)
	}
}

// exposure tracks the latest time before this run at which a reader may have started, at this peer or at a peer that was linked
// to it. If a message from before that time arrives only now, such a reader may skip it.
type exposure struct {
	until time.Duration // the latest possible start of such a reader

	starts    []time.Duration // the start times of the last maxStarts new readers of this run
	linked    bool            // the peer has a neighbor now
	hasReader bool            // a reader with a position has started in this run
	endedAt   time.Duration   // when the peer last had a neighbor, or when the last run that had a reader with a position ended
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
		x.endedAt = e.Now()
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

// maxStarts limits the start times that a peer remembers. A reader whose start was dropped is treated
// like one from another peer, so it may get a false gap.
const maxStarts = 1024

// NoteStart records the start time in a new reader's first position.
func (e *Evidence) NoteStart(since time.Duration) {
	x := &e.exposure
	x.starts = append(x.starts[max(len(x.starts)+1-maxStarts, 0):], since)
}

// Dated records that this peer stores a message under the timestamp date. moved is how far Date has moved that timestamp
// forward. If some readers may skip the message as older than their start, Dated arranges for them to be warned.
func (e *Evidence) Dated(claim *Claim, seq uint64, date, moved time.Duration) {
	if moved > 0 {
		e.suspect(timing.Suspicion{From: date - moved, Until: date, Arrived: e.Now(), Redated: true})
	}
	x := &e.exposure
	guess := date - moved
	mayHaveKnown := seq <= claim.restored || guess <= e.watermark.at
	if guess < x.until && !mayHaveKnown {
		e.suspect(timing.Suspicion{From: guess, Until: x.until, Arrived: e.Now()})
	}
}

// Redated records that a neighbor dates a missing message, which this peer took to be no newer than
// assumed. If the date is clearly later, a downtime was overestimated. Readers that started in
// between may have passed over the message, so they are warned.
func (e *Evidence) Redated(assumed, date time.Duration) {
	if e.disks.inMesh && assumed < 0 && date > assumed+timing.Slack {
		e.suspect(timing.Suspicion{From: assumed, Until: date, Arrived: e.Now()})
	}
}

// maySkip reports whether a resumed reader may overlook the message that s describes, because the message's timestamp is too
// early. There are two ways. The message may seem older than c.Since, so that it is not delivered. Or it may be lost and seem
// older than c.ReportFrom, so that the loss is not reported.
func (c *Cursor) maySkip(e *Evidence, s timing.Suspicion) bool {
	ahead := c.resumed.ahead
	if s.From < c.Since+ahead {
		return true
	}
	untold := func(a absence) bool {
		suspected := a.publisher != outagePublisher && s.From-timing.DateError <= a.published && a.published <= s.Until
		return suspected && a.published < c.ReportFrom-c.Margin+ahead
	}
	return c.ReportFrom-c.Margin <= s.Until && slices.ContainsFunc(e.absences.gone, untold)
}

// beganInThisRun reports whether a resumed reader's first subscription was at this run of the peer, as
// that of a new consumer group is. Its position then names the peer's start, or one that NoteStart has
// recorded, to the millisecond. Like a reader that has never resumed, it depends on no estimate:
// Evidence.Date gives it every message that may be newer than that start.
func (c *Cursor) beganInThisRun(e *Evidence) bool {
	const rounding = 2 * time.Millisecond
	move := c.resumed.move
	isStart := func(at time.Duration) bool { return (c.UnmarkedFrom - at).Abs() < rounding }
	return move.Shift.Abs() < rounding && move.Jumped == 0 && (isStart(0) || slices.ContainsFunc(e.exposure.starts, isStart))
}

// reportSuspicions gives a resumed reader one gap if it may have skipped a message that is newer than its date says.
func (c *Cursor) reportSuspicions(e *Evidence) {
	from := c.resumed
	if len(e.suspicions.All()) == 0 || from.method == timing.AtStart || planted.On(planted.SilentSuspicion) {
		return
	}
	// The position may seem newer than it is. An idle peer does not save its clock reading. If it then restarts and
	// underestimates its downtime, its shared clock goes back and repeats earlier readings. The error is at most that of the
	// wall clock, which move.Shift measures, so subtract that.
	readUntil := c.ReadUntil(e) - timing.Bounded(from.move.Shift).Abs()
	told := max(readUntil-timing.LateAfter, from.suspectedUntil)
	for _, s := range e.suspicions.All() {
		getsThem := s.Redated && c.UnmarkedFrom >= 0
		if s.Arrived > told && c.Since <= s.Until && !getsThem && c.maySkip(e, s) && !c.beganInThisRun(e) {
			from.suspectedUntil = e.Now() + timing.LateAfter
			if !c.gapPending {
				c.Flag(WrongClock)
			}
			return
		}
	}
}
