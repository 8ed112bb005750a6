package loss

import (
	"time"

	"hearsay/internal/core/log/timing"
)

// Cursor is one reader's state for loss detection: which messages the reader expects, and which
// losses were reported to it.
type Cursor struct {
	timing.Window
	Missed   uint64 // the number of messages that the reader expected and did not get
	Gaps     uint64 // how often the reader has learned that an unknown number of messages may be lost
	Cause    Cause  // the cause of the last gap
	FromPast bool   // the reader started with old messages, or resumed from a position

	proofs     proofs // counts the gaps that are known losses, and not only possible ones
	shown      uint64 // the part of Missed that was already reported with delivered messages
	gapPending bool   // the next delivered message must report a gap

	flaggedCrowded bool // the reader was already warned that its position had been full

	seen       int                 // how many entries of the Evidence's loss queue the cursor has processed
	reported   map[uint64]reported // the absent messages that were reported to the reader, by publisher
	lastGoneAt time.Duration       // when the reader last got a gap for absent messages
	toldUntil  time.Duration       // the reader was already warned of all losses before this time
	cleared    time.Duration       // see Cursor.Cleared

	// forgotReports is set once the map of reported losses has overflowed. From then on, messages
	// that never arrived are reported as gaps, because a count might include some twice.
	forgotReports bool

	marks   map[uint64]uint64 // the sequence numbers in the position from which the reader resumed, by publisher
	resumed *resumption       // the other data of the position from which the reader resumed; nil if it has not resumed
}

// Tail returns the cursor for a new reader. The cursor reports only the losses that the peer
// detects from now on.
func (e *Evidence) Tail(since, reportFrom time.Duration) Cursor {
	c := Cursor{
		Window:     timing.Window{Since: since, ReportFrom: reportFrom, UnmarkedFrom: timing.LongAgo},
		seen:       e.absences.losses.total(),
		lastGoneAt: timing.LongAgo,
		cleared:    timing.LongAgo,
		toldUntil:  timing.LongAgo,
	}
	if gone := e.absences.gone; len(gone) > 0 { // the entry of outagePublisher, if there is one, sorts first
		c.skipOutage(e, gone[0])
	}
	return c
}

// Rewind prepares a new cursor for a reader that asks for old messages. It reports the losses that
// the peer detected before the reader connected. Their gaps count only as possible losses, because
// nothing was promised to a reader that did not exist yet.
func (c *Cursor) Rewind(e *Evidence, log Log, r Reader) {
	c.FromPast = true
	c.reportPast(e, log, r)
	c.proofs = proofs{} // None of the gaps so far is a known loss.
}

// Update reports to the reader the losses that the peer has detected since the last call. It
// returns false while a resumed reader must wait, because the peer cannot interpret the reader's
// position yet.
func (c *Cursor) Update(e *Evidence, log Log, r Reader) (mayRead bool) {
	if c.resumed != nil && !c.place(e, log, r) {
		return false
	}
	c.ReportLosses(e, log, r)
	if c.resumed == nil {
		return true
	}
	if e.late.RecentSpans(c.Since, c.resumed.uncertainFrom) {
		c.Flag(Crowded)
	}
	c.reportSuspicions(e)
	return true
}

// HasMarks reports whether the reader has resumed from a position that has a sequence number for at
// least one publisher.
func (c *Cursor) HasMarks() bool { return len(c.marks) > 0 }

// Cleared returns a time before which the reader needs no further reports about publishers that the
// log has removed. It has read their messages, or was told of their loss. A new position starts its
// loss reports at that time, so that they are not repeated at another peer.
func (c *Cursor) Cleared() time.Duration { return c.cleared }
