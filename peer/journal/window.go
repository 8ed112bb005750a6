package journal

import "time"

// HistorySince is [Log.History] for what was published since a time, by the machine's clock.
func (g *Log) HistorySince(own bool, t time.Time) Reader { return g.history(own, g.byWall(t)) }

// Until has r read each origin only up to its first message that was published after a time, by the machine's clock. The zero time
// is now. It returns how long it is until then.
func (g *Log) Until(r *Reader, t time.Time) time.Duration {
	r.bounded = true
	r.until = g.now()
	if !t.IsZero() {
		r.until = g.byWall(t)
	}
	return r.until - g.now()
}

// Ended reports whether the time of [Log.Until] has passed, and r has read all up to it that this peer has or awaits as history.
func (g *Log) Ended(r *Reader) bool { return r.bounded && r.AtEnd() && g.now() >= r.until }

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
