package loss

import "time"

// A gap tells a reader that an unknown number of messages may be missing. It has two sources:
//
//   - Messages are gone. [Classify] decides on the report, and [Cursor.FlagLoss] records it.
//   - The peer cannot interpret the position of a resumed reader (resume.go, suspicion.go). The
//     peer then knows of no particular message, so the loss is always only a possible one.

// Cause is the reason why messages may be missing. Package journal describes each cause.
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

// oneGap is the period within which several detected losses are merged into one gap.
const oneGap = time.Second

// proofs counts the gaps of a cursor that are known losses.
type proofs struct {
	count   uint64
	lastGap uint64 // lastGap is the value of Cursor.Gaps at the last known loss.
}

// ProvenGaps returns how many of c.Gaps are known losses.
func (c *Cursor) ProvenGaps() uint64 { return c.proofs.count }

// Flag records a gap, which the next delivered message reports. The cause Crowded says that an old
// release had no room in the reader's position. That stays true, so it is reported only once.
func (c *Cursor) Flag(cause Cause) {
	if cause == Crowded {
		if c.flaggedCrowded {
			return
		}
		c.flaggedCrowded = true
	}
	c.Gaps++
	c.Cause = cause
	c.gapPending = true
}

// FlagLoss records a gap for messages that are gone. The report is KnownLoss or PossibleLoss. Each
// call adds one to c.Gaps.
func (c *Cursor) FlagLoss(report Report) {
	c.Flag(Gone)
	c.prove(report)
}

// mergeLoss is like FlagLoss, but reuses a gap of the last second that the reader has not seen yet.
// A new neighbor may report 500 lost publishers in one batch, and the reader then gets one gap.
func (c *Cursor) mergeLoss(e *Evidence, report Report) {
	if c.gapPending && e.Now()-c.lastGoneAt <= oneGap {
		c.prove(report)
		return
	}
	c.FlagLoss(report)
	c.lastGoneAt = e.Now()
}

// prove counts the latest gap as a known loss if the report is one. Each gap counts at most once.
func (c *Cursor) prove(report Report) {
	if report == KnownLoss && c.proofs.lastGap < c.Gaps {
		c.proofs.count++
		c.proofs.lastGap = c.Gaps
	}
}

// Pending returns the losses that the next delivered message will report.
func (c *Cursor) Pending() (missed uint64, gap bool) { return c.Missed - c.shown, c.gapPending }

// Show returns the pending losses and marks them as reported. Call it when a message is delivered.
func (c *Cursor) Show() (missed uint64, gap bool) {
	missed, gap = c.Pending()
	c.shown = c.Missed
	c.gapPending = false
	return missed, gap
}
