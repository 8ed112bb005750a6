package loss

import (
	"slices"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// A reader skips the messages that are older than its start time. After a restart, timestamps
// depend on an estimate of the downtime, so a new message can wrongly seem that old. Evidence.Date
// corrects the timestamp, but that is not always enough. The reader may resume at a peer that has
// the uncorrected timestamp. Or the reader's own start time may be wrong, because a later downtime
// was underestimated.
//
// So a peer that receives such a message tells the mesh which start times are affected. This range
// is called a suspicion. For example, a message is dated 8:00 but may be from 10:00. A resumed
// reader that started between 8:00 and 10:00 is then warned of a possible loss.

const (
	// noteSuspect is the kind of note that warns of a message that readers may skip because its
	// timestamp is wrong. The note encodes a timing.Suspicion. Age is the age of Until. Count is
	// the age of Arrived in milliseconds. Subject is the time from From to Until in milliseconds.
	noteSuspect wire.NoteKind = "suspect"
	// noteAlone is only saved, and never sent. Its Age says for how long this peer has had neither
	// a neighbor nor a reader with a position. No reader can have started here in that time.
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

// learnSuspicion records a range of start times whose readers may skip a wrongly dated message. It
// forwards the range to the neighbors if it is new.
func (e *Evidence) learnSuspicion(s timing.Suspicion) {
	isNews, merged := e.suspicions.Add(s, e.limits.suspicions)
	if merged {
		e.overflow(limitSuspicions)
	}
	if isNews {
		e.share(suspicionFact(s))
	}
}

// suspect records that this peer has received a message that some readers may skip.
// reviewSuspicions later notifies the neighbors.
func (e *Evidence) suspect(s timing.Suspicion) {
	e.suspicions.AddPending(s)
	e.reviewIn(newsDelay)
}

func (e *Evidence) reviewSuspicions() {
	if s, ok := e.suspicions.TakePending(); ok {
		e.learnSuspicion(s)
	}
}

// exposure tracks the latest time before this run at which a reader may have started, at this peer
// or at a peer that was linked to it. If a message from before that time arrives only now, such a
// reader may skip it.
type exposure struct {
	until time.Duration // the latest possible start of such a reader
	// estimatedUntil is the same for a reader that has since been through a downtime of unconfirmed
	// length (boot.go). A later reader skips only a message whose own date is in doubt.
	estimatedUntil time.Duration

	starts    []time.Duration // the start times of the last maxStarts new readers of this run
	linked    bool            // the peer has a neighbor now
	hasReader bool            // a reader with a position has started in this run
	endedAt   time.Duration   // when the peer last had a neighbor, or when the last run that had a reader with a position ended
}

// facts returns the note that says since when no reader can have started here. It returns nil while
// the peer has a neighbor or a reader with a position. After a restart, the peer then assumes that
// readers may have started until the folder's last record.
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

// ReaderBegins records that a reader has got its first position in this run. After a restart, that
// reader may resume here, and the peer must warn it if a message from before its start then
// arrives.
func (e *Evidence) ReaderBegins() {
	if !e.exposure.hasReader {
		e.exposure.hasReader = true
		e.revision++
	}
}

// maxStarts limits how many start times of new readers a peer remembers. A reader whose start time
// was dropped is treated like one that began at another peer. It may get a false warning when it
// resumes.
const maxStarts = 1024

// NoteStart records the start time in a new reader's first position. If the reader later resumes in
// the same run, the peer recognizes that time, and knows that no estimate of a downtime has
// affected it.
func (e *Evidence) NoteStart(since time.Duration) {
	x := &e.exposure
	x.starts = append(x.starts[max(len(x.starts)+1-maxStarts, 0):], since)
}

// Dated records that this peer stores a message under the timestamp date, which is later by moved
// than the neighbor's timestamp. It arranges a warning for the resumed readers that may skip the
// message:
//
//   - If the timestamp was moved from 8:00 to 10:00, those that started in between. Other peers may
//     still have the message under 8:00.
//   - If the message is from before this peer's last stop but is new to the peer, those that
//     started here between the message and that stop. They are spared if both their start
//     and the message's date are certain.
func (e *Evidence) Dated(claim *Claim, seq uint64, date, moved time.Duration) {
	if moved > 0 {
		e.suspect(timing.Suspicion{From: date - moved, Until: date, Arrived: e.Now(), Redated: true})
	}
	x := &e.exposure
	guess := date - moved
	mayHaveKnown := seq <= claim.restored || guess <= e.watermark.at
	until := max(x.estimatedUntil, min(x.until, e.doubts.Latest(guess)))
	if guess < until && !mayHaveKnown {
		e.suspect(timing.Suspicion{From: guess, Until: until, Arrived: e.Now()})
	}
}

// Redated records that a missing message has turned out to be newer than this peer assumed, because
// a downtime was overestimated. If it was taken to be from 8:00 and is from 10:00, a reader that
// started at 9:00 has not waited for it. Such readers are warned.
func (e *Evidence) Redated(assumed, date time.Duration) {
	if e.disks.inMesh && assumed < 0 && date > assumed+timing.Slack {
		e.suspect(timing.Suspicion{From: assumed, Until: date, Arrived: e.Now()})
	}
}

// maySkip reports whether a resumed reader may overlook the message that s describes, because the
// message's timestamp is too early. There are two ways. The message may seem older than the
// reader's start, so that it is not delivered. Or it may be lost, and seem older than the time from
// which losses are reported.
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

// beganInThisRun reports whether a resumed reader first subscribed at this peer, and since the
// peer's last start. That is usual for a new consumer group. The start time in its position then
// equals the peer's own start, or a time that NoteStart has recorded, to the millisecond.
//
// Such a reader needs no warning about wrong dates. Its start time depends on no estimate of a
// downtime, and Evidence.Date gives it every message that may be newer than that time.
func (c *Cursor) beganInThisRun(e *Evidence) bool {
	const rounding = 2 * time.Millisecond
	move := c.resumed.move
	isStart := func(at time.Duration) bool { return (c.UnmarkedFrom - at).Abs() < rounding }
	return move.Shift.Abs() < rounding && move.Jumped == 0 && (isStart(0) || slices.ContainsFunc(e.exposure.starts, isStart))
}

// reportSuspicions gives a resumed reader one gap if it may have skipped a message that is newer
// than its date says.
func (c *Cursor) reportSuspicions(e *Evidence) {
	from := c.resumed
	if len(e.suspicions.All()) == 0 || from.method == timing.AtStart || planted.On(planted.SilentSuspicion) {
		return
	}
	// The position may seem newer than it is. An idle peer does not save its reading of the mesh
	// clock. If it restarts and underestimates its downtime, that clock goes back and repeats
	// earlier readings. The error is at most the difference between the mesh clock and the wall
	// clock, which is move.Shift, so subtract that.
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
