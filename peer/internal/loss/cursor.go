package loss

import (
	"time"
)

// Cause says why messages may be missing. Package journal describes each one.
type Cause string

// The causes of a gap.
const (
	Damaged    Cause = "damaged"
	Unknown    Cause = "unknown"
	WrongClock Cause = "clock"
	Gone       Cause = "gone"
	Crowded    Cause = "crowded"
	Earlier    Cause = "earlier"
	Restored   Cause = "restored"
)

// Window says which messages a reader expects, by the time of their publication.
type Window struct {
	Since        time.Duration // of a publisher without a number, the reader gets what was published since then
	ReportFrom   time.Duration // the reader is not told of absent messages that were published before
	unmarkedFrom time.Duration // of a publisher without a number, it is not told of absent messages from before this either
	margin       time.Duration // by how much ReportFrom may be too late, since another peer's clock has told it
}

// Cursor is one reader's side of the evidence: what the reader expects, and what it was told.
type Cursor struct {
	Window
	Missed   uint64 // messages that the reader expects and did not get
	Gaps     uint64 // how often it has learned that messages may be gone, and not how many
	Cause    Cause  // of the last gap
	FromPast bool   // the reader began with history or from a position, so ReportFrom holds for evicted messages too

	shown      uint64 // as much of Missed as messages have shown
	gapPending bool   // the next message shows a gap

	seen       int                 // how many of the evidence's losses the cursor has looked at
	reported   map[uint64]reported // what the reader was told of absent messages, by publisher
	lastGoneAt time.Duration       // when it was last told of a gap for absent messages
	toldUntil  time.Duration       // see ToldUntil
	cleared    time.Duration       // it has read, or was told of, the forgotten publishers that published before

	forgotReports bool // reported has overflowed, so a further count might repeat an earlier one

	marks   map[uint64]uint64 // the numbers in the position from which the reader resumed
	resumed *resumption       // the rest of that position; nil unless the reader has resumed
}

// Tail returns the cursor of a reader that is told of losses from now on.
func (e *Evidence) Tail(since, reportFrom time.Duration) Cursor {
	c := Cursor{
		Window:     Window{Since: since, ReportFrom: reportFrom, unmarkedFrom: LongAgo},
		seen:       e.absences.losses.total(),
		lastGoneAt: LongAgo,
		cleared:    LongAgo,
		toldUntil:  LongAgo,
	}
	if gone := e.absences.gone; len(gone) > 0 { // an outage comes first
		c.passOutage(e, gone[0])
	}
	return c
}

// Rewind makes a new cursor that of a reader of history, and tells it of what has gone before it came.
func (c *Cursor) Rewind(e *Evidence, log Log, r Reader) {
	c.FromPast = true
	c.reportPast(e, log, r)
}

// Update brings the cursor up to date with the evidence. It reports false while the reader must wait for more.
func (c *Cursor) Update(e *Evidence, log Log, r Reader) (mayRead bool) {
	if c.resumed != nil && !c.place(e, log, r) {
		return false
	}
	c.ReportLosses(e, log, r)
	if c.resumed == nil {
		return true
	}
	if e.late.cameLate(c.Since, c.resumed.uncertainFrom) {
		c.flagCrowded()
	}
	c.reportSuspicions(e)
	return true
}

// Predates reports whether a message is from before the reader's time, so that the reader is not told if it has left the log.
func (c *Cursor) Predates(published time.Duration) bool {
	return c.FromPast && published < c.ReportFrom-c.margin
}

// Mark is the number that the reader's position had for a publisher when the reader resumed; 0 if it had none.
func (c *Cursor) Mark(publisher uint64) uint64 { return c.marks[publisher] }

// HasMarks reports whether the reader has resumed from a position with marks.
func (c *Cursor) HasMarks() bool { return len(c.marks) > 0 }

// Cleared is the time before which the reader has read, or was told of, all publishers that the log has forgotten.
func (c *Cursor) Cleared() time.Duration { return c.cleared }

// Flag has the next message show a gap.
func (c *Cursor) Flag(cause Cause) {
	c.Gaps++
	c.Cause = cause
	c.gapPending = true
}

// Pending is what the next message will show.
func (c *Cursor) Pending() (missed uint64, gap bool) { return c.Missed - c.shown, c.gapPending }

// Show returns what is pending, for a message that the reader gets now.
func (c *Cursor) Show() (missed uint64, gap bool) {
	missed, gap = c.Pending()
	c.shown = c.Missed
	c.gapPending = false
	return missed, gap
}
