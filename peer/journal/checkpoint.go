package journal

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Checkpoint is what a position must know of its reader besides the messages that it has read. It never changes, so the
// position may be kept on another goroutine than the log.
type Checkpoint struct {
	readerState
	passed []readMark // what the reader was told that it missed, or has passed over, since the last message
	newest time.Time  // when the newest message was published that it has passed over
}

type readerState struct {
	clock uint64
	zero  time.Time // when that clock began

	// A position from which the reader went on takes these once.
	shift time.Duration // from its times to this peer's
	reset bool          // its times mean nothing here
	fresh bool          // its marks count as made now

	jumped time.Duration // how far the clock by which it was placed has jumped since

	missed   uint64 // that no message has shown yet
	gap      bool   // likewise
	caughtUp bool   // the reader has read all that its peer knows of
}

// Checkpoint is for a position that is behind all that Read has returned. It is nil if there is nothing to apply.
func (r *Reader) Checkpoint() *Checkpoint {
	if !r.tracked || r.from != nil && !r.from.placed {
		return nil
	}
	r.passSkipped()
	state := readerState{clock: r.clock.id, zero: r.started.Add(r.clock.zero), missed: r.Missed - r.told, gap: r.gap, caughtUp: r.caughtUp}
	if r.from != nil {
		state.shift = r.from.shift
		state.reset = r.from.reset
		state.fresh = r.from.dormant
		state.jumped = r.from.jump.by
	}
	if r.checkpoint == nil || r.checkpoint.readerState != state {
		r.checkpoint = &Checkpoint{state, slices.Clip(r.passed), r.selection.newest}
	}
	return r.checkpoint
}

// followClock has the position of r refer to the oldest clock.
func (g *Log) followClock(r *Reader) {
	oldest := g.memory.clocks.oldest
	if !r.clocked || r.clock.id != oldest.id || r.clock.zero != oldest.zero {
		r.clock = g.memory.useClock()
		r.clocked = true
		r.changed = true
	}
}

// pass has the position of r move behind messages that r was told of, so that it is not told again.
func (r *Reader) pass(publisher, seq uint64, published time.Duration) {
	if !r.tracked {
		return
	}
	if len(r.passed) >= 2*maxReadMarks { // no position has room for more
		r.passed = slices.Clone(r.passed[len(r.passed)-maxReadMarks:])
	}
	r.passed = append(r.passed, readMark{publisher, seq, r.started.Add(published)})
	r.checkpoint = nil
	r.changed = true
}

// show has a message carry what its reader has yet to be told.
func (r *Reader) show(m *Message) {
	m.Missed = r.Missed - r.told
	m.Gap = r.gap
	m.early = r.behind
	r.told = r.Missed
	r.gap = false
	if r.changed {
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
	p := NewPosition(g.started.Add(max(r.Since, r.start-g.retain)), g.retain)
	p.clock = r.clock.id
	p.zero = g.started.Add(r.clock.zero)
	p.missed = r.Missed - r.told
	if r.gap {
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
	p.start = g.started.Add(max(r.start, min(r.cleared, complete)))
	marks := g.readMarks(r, before)
	for _, m := range marks {
		if m.seq != All && m.published.After(p.newest) {
			p.newest = m.published
		}
	}
	p.marks = marks
	p.trim(maxPublishers)
	g.skipAll(r)
	return p
}

// completeTo is the time up to which r has read all that is here.
func (g *Log) completeTo(r *Reader) time.Duration {
	complete := g.memory.now
	if r.strict && g.expectsHistory(r) {
		return r.Since
	}
	for o := range g.all {
		if m := r.upTo(o); r.Own || !o.Own {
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
func (g *Log) readMarks(r *Reader, before map[uint64]uint64) []readMark {
	var marks []readMark
	for o := range g.all {
		seq, ok := before[o.publisher]
		if !ok {
			seq = r.upTo(o).seq
		}
		if o.Own && !r.Own {
			marks = append(marks, readMark{o.publisher, All, forever})
		} else if seq > 0 && (r.upTo(o).marked || !g.isPast(o)) {
			marks = append(marks, readMark{o.publisher, seq, g.started.Add(o.Published)})
		}
	}
	for _, publisher := range slices.Sorted(maps.Keys(r.reported)) {
		told := r.reported[publisher]
		marks = append(marks, readMark{reportKey(publisher), told.high, g.started.Add(told.published)})
	}
	sortMarks(marks)
	return marks
}

func sortMarks(marks []readMark) {
	slices.SortFunc(marks, func(a, b readMark) int {
		return cmp.Or(a.published.Compare(b.published), cmp.Compare(a.publisher, b.publisher))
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
	p.since = p.since.Add(p.jumped - c.jumped)
	p.start = p.start.Add(p.jumped - c.jumped)
	p.jumped = c.jumped
	p.clock = c.clock
	p.zero = c.zero
	if c.newest.After(p.newest) {
		p.newest = c.newest
	}
	for _, m := range c.passed {
		p.marks[p.findPublisher(m.publisher)].raise(m.seq, m.published)
	}
}

// move has the position count its times as the peer does at which its reader goes on.
func (p *Position) move(c *Checkpoint) {
	for _, t := range []*time.Time{&p.Made, &p.since, &p.start, &p.complete} {
		*t = t.Add(c.shift)
	}
	for i, m := range p.marks {
		if !m.published.Equal(forever) && !m.published.Equal(p.resumedAt) {
			p.marks[i].published = m.published.Add(c.shift)
		}
		if c.fresh && !m.published.Equal(forever) {
			p.marks[i].published = p.resumedAt
		}
	}
	if c.reset {
		p.since = p.resumedAt.Add(-p.kept)
		p.start = p.since
		p.crowded = false
	}
}
