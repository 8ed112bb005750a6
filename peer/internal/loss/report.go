package loss

import (
	"maps"
	"slices"
	"time"

	"hearsay/peer/planted"
)

// oneGap is how long findings of absent messages count as the same gap.
const oneGap = time.Second

// reported is what a reader was told of one publisher's messages that never came here.
type reported struct {
	low, high uint64        // the messages after low, up to high
	at        time.Duration // when it was told. A position drops its oldest marks, and this one must outlast that of the publisher
	counted   bool          // they are in Missed; otherwise a gap was flagged
}

// FlagGone flags a gap for absent messages. Those that are found together are one gap, unless a message comes between.
func (c *Cursor) FlagGone(e *Evidence) {
	if !c.gapPending || e.now-c.lastGoneAt > oneGap {
		c.Flag(Gone)
		c.lastGoneAt = e.now
	}
}

// ReportLosses tells the reader of what has gone since it last looked. It must run before the reader looks at any publisher,
// since a forgotten one has left its slot to another.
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

// reportPast tells a reader that begins in the past of what has gone before it came.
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

// reportForgotten has the reader count what it had not read of a publisher that is forgotten.
func (c *Cursor) reportForgotten(e *Evidence, r Reader, handle Forgotten) {
	p := handle.Final()
	c.cleared = max(c.cleared, p.Published+e.retain/2)
	if (r.ReadsOwn() || !p.Own) && !planted.On(planted.SilentForgetting) {
		r.MissRest(handle)
	}
}

// reportAbsent tells the reader of messages that never came here. It counts those up to the last one that did as it passes them.
func (c *Cursor) reportAbsent(e *Evidence, log Log, r Reader, a lossEvent) {
	if last := e.lastHere(log, a.publisher); a.seq > last {
		c.report(e, r, a, max(last, c.marks[a.publisher]))
	}
}

// report tells the reader of the messages after low and up to an absent one, if it expects that one. With a low of 0 it is
// unknown how many of them it expects.
func (c *Cursor) report(e *Evidence, r Reader, a lossEvent, low uint64) {
	if c.passOutage(e, a.absence) {
		r.Mark(reportKey(outage), a.seq, e.now)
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
		c.reported = map[uint64]reported{}
	}
	c.reported[publisher] = told
}

// passOutage takes an outage from shortly before the reader's time for told, and reports whether it does so now. Each hop makes
// the time of a note later, so the reader's next peer might date the outage within that time. Its number is the same everywhere.
func (c *Cursor) passOutage(e *Evidence, a absence) bool {
	justBefore := c.ReportFrom-maxWait < a.published && !c.expects(lossEvent{absence: a})
	if a.publisher != outage || !justBefore || a.seq <= c.reportedOf(outage).high {
		return false
	}
	c.remember(e, outage, reported{high: a.seq, at: e.now})
	return true
}

// expects reports whether the reader is told of an absent message.
func (c *Cursor) expects(a lossEvent) bool {
	from := c.ReportFrom - c.margin
	if a.publisher == outage { // readers that begin with the peers' return are close behind it
		from = c.ReportFrom
	}
	// A position that has dropped marks takes all before a time for read, but its reader cannot have read a late message.
	takenForRead := a.published < c.unmarkedFrom && (!a.late || a.published < c.ReportFrom)
	// The peer's own number of the publisher does not count here: the position may have dropped the mark of a report.
	return a.published >= from && (c.marks[a.publisher] > 0 || !takenForRead)
}

// reportKey is the key under which a position keeps how far its reader was told of a publisher's absent messages. That is not
// the publisher's own mark: a neighbor's word must not make a reader pass over messages that come after all.
func reportKey(publisher uint64) uint64 { return ^publisher }

func (c *Cursor) reportedOf(publisher uint64) reported {
	if before, ok := c.reported[publisher]; ok {
		return before
	}
	high := c.marks[reportKey(publisher)]
	return reported{high: high, counted: high > 0 && publisher != outage}
}

// EachReport shows mark all that the cursor has given to Reader.Mark and still remembers, for a new position.
func (c *Cursor) EachReport(mark func(key, seq uint64, published time.Duration)) {
	for _, publisher := range slices.Sorted(maps.Keys(c.reported)) {
		told := c.reported[publisher]
		mark(reportKey(publisher), told.high, told.at)
	}
}

// Miss counts a publisher's messages after low, up to high, as missed, except those that a report has counted already.
func (c *Cursor) Miss(publisher, low, high uint64) {
	c.Missed += high - low
	before := c.reportedOf(publisher)
	from := max(low, before.low)
	to := min(high, before.high)
	if before.counted && from < to {
		c.Missed -= to - from
	}
}
