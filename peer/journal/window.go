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

// HistorySince is [Log.History] for what was published since a time, by the machine's clock.
func (g *Log) HistorySince(own bool, t time.Time) Reader {
	r := g.history(own, g.byWall(t))
	if g.evidence.HasExpired(g.byWall(t)) {
		r.window.incomplete = lack.Expired
	}
	return r
}

// Until has r read each origin only up to its first message that was published after a time, by the machine's clock. The zero time
// is now. It returns how long it is until then.
func (g *Log) Until(r *Reader, t time.Time) time.Duration {
	r.bounded = true
	r.until = g.now()
	if !t.IsZero() {
		r.until = g.byWall(t)
	}
	r.window.asOf = max(r.until, g.now())
	return r.until - g.now()
}

// Ended reports whether the time of [Log.Until] has passed, r has read all up to it that this peer has, and no more is on its way.
func (g *Log) Ended(r *Reader) bool {
	if !r.bounded || g.now() < r.until || r.window.asked && !r.window.idle {
		return false
	}
	verdict := g.verdictFor(r) // the first one is not put off, since a neighbor may be gone when a long read ends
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

func (g *Log) verdictFor(r *Reader) lack.Verdict {
	if g.judge == nil || planted.On(planted.EndWithoutVerdict) {
		return lack.Verdict{}
	}
	q := lack.Query{Since: r.Since, Until: r.until, AsOf: r.window.asOf}
	if r.loss.HasMarks() { // it expects all that follows those, however old
		q.Since = loss.LongAgo
	}
	return g.judge(q)
}

// Incomplete says why r may not have had all messages of its time. Until it has Ended, only lack.Expired is known.
func (r *Reader) Incomplete() lack.Cause { return r.window.incomplete }

func (g *Log) byWall(t time.Time) time.Duration { return g.instant(t.Round(0)) - g.wallAhead }

// stop ends an origin for r. Its position stays before the rest.
func (r *Reader) stop(m *readUpTo) {
	m.stopped = true
	r.stopped = true
}

// endsBefore reports whether a time is beyond the end of r.
func (r *Reader) endsBefore(published time.Duration) bool { return r.bounded && published > r.until }

// Peek returns a Reader of what lies behind a position. Unlike [Log.Resume] it places the position by the wall clock, keeps none,
// and leaves no trace in the mesh.
func (g *Log) Peek(p *Position) Reader {
	r := g.newReader(true, g.instant(p.since), g.now())
	for _, mark := range p.marks {
		if o := g.byPublisher[mark.Publisher]; o != nil {
			*r.upTo(o) = readUpTo{origin: o, seq: mark.Seq, marked: true}
		}
	}
	return r
}
