package loss

import (
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/planted"
)

// oneGap is the period within which several detected losses count as the same gap.
const oneGap = time.Second

// reported describes which absent messages of one publisher were already reported to a reader.
type reported struct {
	low, high uint64 // the range of sequence numbers; low is exclusive and high is inclusive
	// at is the time of the report. A position drops its oldest marks first, and the report's mark must outlast the publisher's
	// own mark.
	at      time.Duration
	counted bool // the messages were added to Missed; if false, they were reported as a gap
}

// FlagGone records a gap for absent messages. Losses that are detected close together count as one gap, unless a message is
// delivered between them.
func (c *Cursor) FlagGone(e *Evidence) {
	if !c.gapPending || e.now-c.lastGoneAt > oneGap {
		c.Flag(Gone)
		c.lastGoneAt = e.now
	}
}

// ReportLosses reports to the reader the losses that the peer has detected since the last call. It must run before the reader
// accesses any publisher, because a forgotten publisher's slot may now belong to another publisher.
func (c *Cursor) ReportLosses(e *Evidence, log Log, r Reader) {
	all := &e.absences.losses
	if c.seen == all.total() {
		return
	}
	if c.seen < all.trimmed {
		c.seen = all.trimmed
		e.overflow(limitLosses)
		c.FlagGone(e)
	}
	for _, event := range all.queue[c.seen-all.trimmed:] {
		switch {
		case event.forgotten != nil:
			c.reportForgotten(e, r, event.forgotten)
		case event.unnamed:
			c.reportUnnamed(e, event.published)
		default:
			c.reportAbsent(e, log, r, event)
		}
	}
	c.seen = all.total()
}

// reportPast reports the losses that the peer detected before the reader connected. It is for readers that start in the past.
func (c *Cursor) reportPast(e *Evidence, log Log, r Reader) {
	for _, a := range e.forgotten.since(c.ReportFrom-c.margin, r.ReadsOwn()) {
		c.report(e, r, lossEvent{absence: a}, c.marks[a.publisher])
	}
	for _, a := range e.absences.gone {
		c.reportAbsent(e, log, r, lossEvent{absence: a})
	}
	c.reportUnnamed(e, e.watermark.at)
	c.seen = e.absences.losses.total()
}

// reportForgotten makes the reader count its unread messages of a forgotten publisher.
func (c *Cursor) reportForgotten(e *Evidence, r Reader, handle Forgotten) {
	p := handle.Final()
	c.cleared = max(c.cleared, p.Published+e.retain/2)
	if (r.ReadsOwn() || !p.Own) && !planted.On(planted.SilentForgetting) {
		r.MissRest(handle)
	}
}

// reportAbsent reports messages that never reached this peer. It covers only those after the publisher's last message that did
// arrive. The reader counts earlier missing messages itself when it skips them.
func (c *Cursor) reportAbsent(e *Evidence, log Log, r Reader, a lossEvent) {
	if last := e.lastHere(log, a.publisher); a.seq > last {
		c.report(e, r, a, max(last, c.marks[a.publisher]))
	}
}

// report reports the messages after low, up to and including a, if the reader expects a. If low is 0, the number of messages
// that the reader expects is unknown.
func (c *Cursor) report(e *Evidence, r Reader, a lossEvent, low uint64) {
	if c.skipOutage(e, a.absence) {
		r.Mark(reportKey(outagePublisher), a.seq, e.now)
	}
	exact := low > 0
	before := c.reportedOf(a.publisher)
	if !c.expects(a) || a.seq <= max(low, before.high) || planted.On(planted.IgnoreGone) {
		return
	}
	now := reported{low: low, high: a.seq, at: e.now, counted: (exact || before.counted) && !c.forgotReports}
	if now.counted {
		c.Missed += a.seq - max(low, before.high)
	} else {
		c.FlagGone(e)
	}
	if before.counted {
		now.low = before.low
	}
	c.remember(e, a.publisher, now)
	r.Mark(reportKey(a.publisher), a.seq, now.at)
}

func (c *Cursor) remember(e *Evidence, publisher uint64, told reported) {
	_, known := c.reported[publisher]
	if c.reported == nil || !known && len(c.reported) == e.limits.reported {
		c.forgotReports = len(c.reported) > 0
		if c.forgotReports {
			e.overflow(limitReported)
		}
		c.reported = map[uint64]reported{}
	}
	c.reported[publisher] = told
}

// skipOutage marks an outage as already reported if it happened shortly before the reader's window. It returns whether it did.
// Each hop makes a note's time slightly later, so the reader's next peer might date the outage inside the window. The outage's
// sequence number is the same at every peer, so the mark prevents a false gap there.
func (c *Cursor) skipOutage(e *Evidence, a absence) bool {
	justBefore := c.ReportFrom-maxWait < a.published && !c.expects(lossEvent{absence: a})
	if a.publisher != outagePublisher || !justBefore || a.seq <= c.reportedOf(outagePublisher).high {
		return false
	}
	c.remember(e, outagePublisher, reported{high: a.seq, at: e.now})
	return true
}

// expects reports whether the loss of an absent message must be reported to the reader.
func (c *Cursor) expects(a lossEvent) bool {
	from := c.ReportFrom - c.margin
	if a.publisher == outagePublisher { // no margin here, because readers that start with the peers' restart are just after the outage
		from = c.ReportFrom
	}
	// A position that has dropped marks treats all messages before a certain time as read. But its reader cannot have read a
	// message that arrived late.
	takenForRead := a.published < c.unmarkedFrom && (!a.late || a.published < c.ReportFrom)
	// Use only the position's marks here, not the peer's own sequence number of the publisher. The position may have dropped
	// the mark that records an earlier report.
	return a.published >= from && (c.marks[a.publisher] > 0 || !takenForRead)
}

// reportKey returns the key under which a position stores the last absent message of a publisher that was reported to the
// reader. The key differs from that of the publisher's own mark, so the reader does not skip messages that a neighbor reported
// as gone but that arrive after all.
func reportKey(publisher uint64) uint64 { return ^publisher }

func (c *Cursor) reportedOf(publisher uint64) reported {
	if before, ok := c.reported[publisher]; ok {
		return before
	}
	high := c.marks[reportKey(publisher)]
	return reported{high: high, counted: high > 0 && publisher != outagePublisher}
}

// EachReport calls mark for each report that the cursor has passed to Reader.Mark and still remembers. The caller uses it to
// build a new position.
func (c *Cursor) EachReport(mark func(key, seq uint64, published time.Duration)) {
	for _, publisher := range slices.Sorted(maps.Keys(c.reported)) {
		told := c.reported[publisher]
		mark(reportKey(publisher), told.high, told.at)
	}
}

// Miss adds to Missed the publisher's messages after low, up to and including high. It skips messages that an earlier report
// has already counted.
func (c *Cursor) Miss(publisher, low, high uint64) {
	c.Missed += high - low
	before := c.reportedOf(publisher)
	from := max(low, before.low)
	to := min(high, before.high)
	if before.counted && from < to {
		c.Missed -= to - from
	}
}
