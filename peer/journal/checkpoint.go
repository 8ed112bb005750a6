package journal

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/internal/position"
)

// Checkpoint is what a position must know of its reader besides the messages that it has read. It never changes, so the
// position may be kept on another goroutine than the log.
type Checkpoint struct {
	readerState
	passed []position.Mark // what the reader was told that it missed, or has passed over, since the last message
	newest time.Time       // when the newest message was published that it has passed over
}

type readerState struct {
	clock uint64
	zero  time.Time // when that clock began

	outlasted bool // see Position

	move loss.Move // a position from which the reader went on takes it once, and then only its jumps

	toldUntil time.Time // a gap has told the reader of all absent messages from before; zero if none has

	missed   uint64 // that no message has shown yet
	gap      bool   // likewise
	caughtUp bool   // the reader has read all that its peer knows of
}

// Checkpoint is for a position that is behind all that Read has returned. It is nil if there is nothing to apply.
func (r *Reader) Checkpoint() *Checkpoint {
	if !r.tracked || r.loss.Waits() {
		return nil
	}
	r.passSkipped()
	state := readerState{clock: r.clock.ID, zero: r.started.Add(r.clock.Zero), move: r.loss.Move(), caughtUp: r.caughtUp}
	state.outlasted = r.outlasted
	state.missed, state.gap = r.loss.Pending()
	if told := r.loss.ToldUntil(); told > loss.LongAgo {
		state.toldUntil = r.started.Add(told)
	}
	if r.checkpoint == nil || r.checkpoint.readerState != state {
		r.checkpoint = &Checkpoint{state, slices.Clip(r.passed), r.selection.newest}
	}
	return r.checkpoint
}

// followClock has the position of r refer to the oldest clock.
func (g *Log) followClock(r *Reader) {
	oldest := g.evidence.OldestClock()
	if !r.clocked || r.clock.ID != oldest.ID || r.clock.Zero != oldest.Zero {
		r.clock = g.evidence.UseClock()
		r.clocked = true
		r.changed = true
	}
}

// pass has the position of r move behind messages that r was told of, so that it is not told again.
func (r *Reader) pass(publisher, seq uint64, published time.Duration) {
	if !r.tracked {
		return
	}
	if len(r.passed) >= 2*position.MaxMarks { // no position has room for more
		r.passed = slices.Clone(r.passed[len(r.passed)-position.MaxMarks:])
	}
	r.passed = append(r.passed, position.Mark{Publisher: publisher, Seq: seq, Published: r.started.Add(published)})
	r.checkpoint = nil
	r.changed = true
}

// show has a message carry what its reader has yet to be told.
func (r *Reader) show(m *Message) {
	m.Missed, m.Gap = r.loss.Show()
	m.early = r.behind || r.early
	if r.changed || m.Gap && r.tracked {
		m.checkpoint = r.Checkpoint()
		r.passed = nil
		r.checkpoint = nil
		r.changed = false
	}
}

// Position is how far r has read, which was not resumed from another position, less the messages that its owner has yet to
// look at. That of a reader of others' messages only also passes over what is published here, when another peer has it.
// The caller keeps it up to date with Advance and Apply.
func (g *Log) Position(r *Reader, unread ...Message) Position {
	r.tracked = true
	g.prepare(r)
	r.export()
	p := NewPosition(g.started.Add(max(r.Since, r.loss.ReportFrom-g.retain)), g.retain)
	p.outlasted = r.outlasted
	p.clock = r.clock.ID
	p.zero = g.started.Add(r.clock.Zero)
	missed, gap := r.loss.Pending()
	p.missed = missed
	if gap {
		p.gaps++
	}
	complete := g.completeTo(r)
	before := map[uint64]uint64{}
	for _, m := range slices.Backward(unread) {
		if logged := m.logged(); logged.seq > 0 {
			before[Publisher(logged.origin)] = logged.seq - 1
			complete = min(complete, g.instant(logged.published))
		}
		p.missed += m.Missed
		if m.Gap {
			p.gaps++
		}
	}
	p.complete = g.started.Add(complete)
	p.start = g.started.Add(max(r.loss.ReportFrom, r.loss.ToldUntil(), min(r.loss.Cleared(), complete)))
	marks := g.readMarks(r, before)
	for _, m := range marks {
		if m.Seq != All && m.Published.After(p.newest) {
			p.newest = m.Published
		}
	}
	p.marks = marks
	p.room = g.positionRoom
	p.trim(p.maxMarks())
	g.skipAll(r)
	return p
}

// completeTo is the time up to which r has read all that is here.
func (g *Log) completeTo(r *Reader) time.Duration {
	complete := g.now()
	if r.loss.FromPast && g.expectsHistory(r) {
		return r.Since
	}
	for o := range g.all {
		if m := r.upTo(o); r.Own || !o.Own {
			after, since := r.need(o)
			if run, ok := g.nextStored(o, after, since); ok {
				complete = min(complete, max(since, g.stored.instant(o.stock.Around(run.First).Oldest)))
			}
			for _, e := range g.Back(o) {
				if e.Seq <= m.seq || !r.owed(m, e.Published) {
					break
				}
				complete = min(complete, e.Published)
			}
		}
	}
	return complete
}

// readMarks lists the marks of r, the oldest first. Those in before take the place of what r has read.
func (g *Log) readMarks(r *Reader, before map[uint64]uint64) []position.Mark {
	var marks []position.Mark
	for o := range g.all {
		seq, ok := before[o.publisher]
		if !ok {
			seq = r.upTo(o).seq
		}
		if o.Own && !r.Own {
			marks = append(marks, position.Mark{Publisher: o.publisher, Seq: All, Published: position.Forever})
		} else if seq > 0 && (r.upTo(o).marked || !g.isPast(o)) {
			marks = append(marks, position.Mark{Publisher: o.publisher, Seq: seq, Published: g.started.Add(o.Published)})
		}
	}
	r.loss.EachReport(func(key, seq uint64, published time.Duration) {
		marks = append(marks, position.Mark{Publisher: key, Seq: seq, Published: g.started.Add(published)})
	})
	sortMarks(marks)
	return marks
}

func sortMarks(marks []position.Mark) {
	slices.SortFunc(marks, func(a, b position.Mark) int {
		return cmp.Or(a.Published.Compare(b.Published), cmp.Compare(a.Publisher, b.Publisher))
	})
}

// Advance moves the position behind a message that its Reader has returned.
func (p *Position) Advance(m *Message) {
	if m.checkpoint != nil {
		p.take(m.checkpoint)
	}
	p.missed -= min(p.missed, m.Missed)
	if m.Gap && p.gaps > 0 {
		p.gaps--
	}
	complete := p.complete
	logged := m.logged()
	p.Read(logged.origin, logged.seq, logged.published)
	if m.early && complete.Before(p.complete) {
		p.complete = complete
	}
}

// Apply brings a position up to date that is behind all that its Reader has returned. Nil changes nothing.
func (p *Position) Apply(c *Checkpoint) {
	if c == nil {
		return
	}
	p.take(c)
	p.missed = c.missed
	p.gaps = 0
	if c.gap {
		p.gaps = 1
	}
	p.caughtUp = c.caughtUp
}

// Stamp notes the time, by the clock of the reader's peer, before the position is written. A position from which a reader
// goes on keeps its time until the mesh has vouched for it, or the reader has been told of a gap.
func (p *Position) Stamp(now time.Time) {
	if p.resumed {
		return
	}
	p.Made = now
	if p.caughtUp {
		p.complete = now
		p.caughtUp = false
	}
}

func (p *Position) take(c *Checkpoint) {
	if c == p.taken {
		return
	}
	p.taken = c
	if p.resumed {
		p.resumed = false
		p.move(c)
	}
	p.since = p.since.Add(p.jumped - c.move.Jumped)
	p.start = p.start.Add(p.jumped - c.move.Jumped)
	p.jumped = c.move.Jumped
	if c.toldUntil.After(p.start) {
		p.start = c.toldUntil
	}
	p.outlasted = c.outlasted
	p.clock = c.clock
	p.zero = c.zero
	if c.newest.After(p.newest) {
		p.newest = c.newest
	}
	for _, m := range c.passed {
		p.raise(p.findPublisher(m.Publisher), m.Seq, m.Published)
	}
}

// move has the position count its times as the peer does at which its reader goes on.
func (p *Position) move(c *Checkpoint) {
	for _, t := range []*time.Time{&p.Made, &p.since, &p.start, &p.complete} {
		*t = t.Add(c.move.Shift)
	}
	for i, m := range p.marks {
		if !m.Published.Equal(position.Forever) && !m.Published.Equal(p.resumedAt) {
			p.marks[i].Published = m.Published.Add(c.move.Shift)
		}
		if c.move.Fresh && !m.Published.Equal(position.Forever) {
			p.marks[i].Published = p.resumedAt
		}
	}
	if c.move.Reset {
		p.since = p.resumedAt.Add(-p.kept)
		p.start = p.since
		p.crowded = false
	}
}
