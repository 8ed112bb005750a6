package journal

import (
	"time"

	"hearsay/internal/core/log/timing"
)

// A new reader without history gets only new messages. At a peer that is up to date, those are all
// that follow the last one of each origin, so no date matters. At a peer that may be behind, the next
// messages can be hours old. The reader then begins each origin by date. Dates err on the late side,
// so a message whose age is in doubt is delivered.

// backlogAge is how much older than a new reader a message must be to count as backlog. It is well
// above the error of a date.
const backlogAge = 5 * time.Second

// backlogPause is how long a backlog may pause, and still count as arriving. A dead link is replaced sooner.
const backlogPause = 5 * time.Second

// tailStart describes the start of a reader from Log.Tail. It is zero for other readers.
type tailStart struct {
	behind    bool          // The peer may have lacked older messages when the reader began.
	raised    bool          // Reader.Since is later than the peer's start.
	passed    bool          // The reader has passed over a message for that reason.
	wallAhead time.Duration // wallAhead is logClock.wallAhead when the reader began.
}

// tail implements [Log.Tail]. logSince is [Log.Since].
func (d *reading) tail(own bool, logSince time.Duration) Reader {
	since := logSince
	reportFrom := d.clock.now()
	var start tailStart
	switch site := d.tracker.surveyor.site; {
	case logSince < 0: // The reader must also get the backfill that has yet to arrive.
		reportFrom = d.clock.oldestExpected()
	case site != nil:
		since = max(since, d.clock.now()-backlogAge)
		behind := d.clock.now() < d.store.backlogUntil || site.MayBeBehind()
		start = tailStart{behind: behind, raised: since > logSince, wallAhead: d.clock.wallAhead}
	}
	r := d.newReader(own, since, reportFrom)
	r.tail = start
	r.memory.place = d.store.memory.end()
	r.selection.revision = d.values.table.Revision()
	for o := range d.store.origins.all {
		if m := r.upTo(o); o.Upto > 0 {
			m.seq = o.Upto
			m.marked = !r.beginsByDate(o, logSince)
		}
	}
	return r
}

// beginsByDate reports whether the message after the last one of o may be too old for a new reader r.
func (r *Reader) beginsByDate(o *Origin, logSince time.Duration) bool {
	if o.restored && o.Published < logSince {
		return true
	}
	return r.tail.behind && !o.Local && o.Published < r.Since
}

// noteAge is called for each message that is appended. An old one shows that a backlog is arriving,
// even if no neighbor has the rest yet.
func (g *Log) noteAge(published, now time.Duration) {
	if now-published > backlogAge {
		g.store.backlogUntil = now + backlogPause
		g.store.backlogAt = published
		g.evidence.BacklogArrived()
	}
}

// Backlog returns when the latest message of a backlog was published, and when that backlog counts as
// finished unless another old message arrives.
func (g *Log) Backlog() (reached, ends time.Time) {
	return g.clock.started.Add(g.store.backlogAt), g.clock.started.Add(g.store.backlogUntil)
}

// IsInSync reports whether g has all that the neighbors of its peer have.
func (g *Log) IsInSync() bool {
	site := g.reading.tracker.surveyor.site
	return site == nil || site.IsInSync()
}

// followWallClock moves the start of r back to that of its peer if the wall clock has jumped. The
// machine may have slept unnoticed, and the messages of that time would seem older than r.
func (r *Reader) followWallClock(clock *logClock) {
	if r.tail.raised && clock.wallAhead > r.tail.wallAhead+timing.Slack {
		r.tail.raised = false
		r.Since = 0
	}
}

// valuesSince returns the date from which r must get the values of the table. A new reader gets the
// last value of a backlog, because its program may have read the one before.
func (r *Reader) valuesSince() time.Duration {
	if r.tail.raised {
		return 0
	}
	return r.Since
}
