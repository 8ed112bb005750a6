package journal

import (
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/internal/loss"
	"hearsay/peer/planted"
)

// window is what a reader needs to end, and to say whether it has had all of its time.
type window struct {
	asOf       time.Duration // it gets what the neighbors have at this time: its end, or when it began if that is later
	asked      bool          // the neighbors have been asked what they have
	idle       bool          // its last Read has left nothing that it could read, but it may wait for more
	incomplete lack.Cause    // why it may not have had all; empty if it has
}

// Incomplete says why r may not have had all messages of its time. Until it has Ended, only lack.Expired is known.
func (r *Reader) Incomplete() lack.Cause { return r.window.incomplete }

// stop ends an origin for r. Its position stays before the rest.
func (r *Reader) stop(m *readUpTo) {
	m.stopped = true
	r.stopped = true
}

// endsBefore reports whether a time is beyond the end of r.
func (r *Reader) endsBefore(published time.Duration) bool { return r.bounded && published > r.until }

// historySince returns a Reader of what was published since a time, by the machine's clock.
func (d *reading) historySince(own bool, t time.Time) Reader {
	r := d.history(own, d.clock.byWall(t))
	if d.evidence.HasExpired(d.clock.byWall(t)) {
		r.window.incomplete = lack.Expired
	}
	return r
}

// until gives r an end, and returns how long it is until then.
func (d *reading) until(r *Reader, t time.Time) time.Duration {
	r.bounded = true
	r.until = d.clock.now()
	if !t.IsZero() {
		r.until = d.clock.byWall(t)
	}
	r.window.asOf = max(r.until, d.clock.now())
	return r.until - d.clock.now()
}

// ended reports whether r has read all up to its end that will come, and notes why that may not be all.
func (d *reading) ended(r *Reader) bool {
	if !r.bounded || d.clock.now() < r.until || r.window.asked && !r.window.idle {
		return false
	}
	verdict := d.verdictFor(r) // the first one is not put off, since a neighbor may be gone when a long read ends
	r.window.asked = true
	// Where nothing can come, r ends before the messages that wait behind a hole. Its position then loses none of them.
	if !r.window.idle || verdict.Wait || verdict.Cause == "" && !r.AtEnd() {
		return false
	}
	switch w := &r.window; {
	case w.incomplete != "":
	case r.Missed > 0 || r.Gaps > 0:
		w.incomplete = lack.Lost
	default:
		w.incomplete = verdict.Cause
	}
	return true
}

func (d *reading) verdictFor(r *Reader) lack.Verdict {
	if d.judge == nil || planted.On(planted.EndWithoutVerdict) {
		return lack.Verdict{}
	}
	q := lack.Query{Since: r.Since, Until: r.until, AsOf: r.window.asOf}
	if r.loss.HasMarks() { // it expects all that follows those, however old
		q.Since = loss.LongAgo
	}
	return d.judge(q)
}

// peek returns a Reader of what lies behind a position, by the wall clock.
func (d *reading) peek(p *Position) Reader {
	r := d.newReader(true, d.clock.instant(p.since), d.clock.now())
	for _, mark := range p.marks {
		if o := d.store.origins.byPublisher[mark.Publisher]; o != nil {
			*r.upTo(o) = readUpTo{origin: o, seq: mark.Seq, marked: true}
		}
	}
	return r
}
