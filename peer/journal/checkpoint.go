package journal

import (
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
	clock uint64    // the clock of the mesh to which the position refers
	zero  time.Time // when the clock of the position began

	outlasted bool // a data folder may keep messages for longer than this peer does

	move loss.Move // a position from which the reader went on takes it once, and then only its jumps

	toldUntil time.Time // a gap has told the reader of all absent messages from before; zero if none has

	missed   uint64 // how many missed messages no message has shown yet
	gap      bool   // there is a gap that no message has shown yet
	caughtUp bool   // the reader has read all that its peer knows of
}

// tracking is what the position of a reader has yet to learn from it. The zero value belongs to a reader without a position.
type tracking struct {
	active    bool       // a position follows the reader
	clock     loss.Clock // the clock of the mesh to which the position refers
	hasClock  bool       // a clock has been chosen
	outlasted bool       // a data folder may keep messages for longer than this peer does
	caughtUp  bool       // the reader has read all that its peer knows of

	passed         []position.Mark // what the reader has missed or passed over since the last message
	checkpointDue  bool            // the next message carries a checkpoint
	lastCheckpoint *Checkpoint     // the last one that was made; nil if it is out of date

	lacking bool // the peer knows of messages that have yet to come, so the position is not complete beyond its present time
}

// follow has the position refer to the oldest clock of the mesh, and know whether a folder outlasts this peer's retention. This
// peer's own does if it holds messages.
func (t *tracking) follow(evidence *loss.Evidence, holds bool) {
	oldest := evidence.OldestClock()
	if !t.hasClock || t.clock.ID != oldest.ID || t.clock.Zero != oldest.Zero {
		t.clock = evidence.UseClock()
		t.hasClock = true
		t.checkpointDue = true
	}
	outlasted := holds || evidence.Outlasted()
	t.checkpointDue = t.checkpointDue || t.outlasted != outlasted
	t.outlasted = outlasted
	t.lacking = evidence.Lacking()
}

// pass has the next checkpoint move the position behind a mark.
func (t *tracking) pass(mark position.Mark) {
	if len(t.passed) >= 2*position.MaxMarks { // no position has room for more
		t.passed = slices.Clone(t.passed[len(t.passed)-position.MaxMarks:])
	}
	t.passed = append(t.passed, mark)
	t.lastCheckpoint = nil
	t.checkpointDue = true
}

// handedOver notes that a message carries the checkpoint.
func (t *tracking) handedOver() {
	t.passed = nil
	t.lastCheckpoint = nil
	t.checkpointDue = false
}

// Checkpoint is for a position that is behind all that Read has returned. It is nil if there is nothing to apply.
func (r *Reader) Checkpoint() *Checkpoint {
	if !r.tracking.active || r.loss.Waits() {
		return nil
	}
	r.passSkipped()
	t := &r.tracking
	state := readerState{clock: t.clock.ID, zero: r.started.Add(t.clock.Zero), move: r.loss.Move(), caughtUp: t.caughtUp}
	state.outlasted = t.outlasted
	state.missed, state.gap = r.loss.Pending()
	if told := r.loss.ToldUntil(); told > loss.LongAgo {
		state.toldUntil = r.started.Add(told)
	}
	if t.lastCheckpoint == nil || t.lastCheckpoint.readerState != state {
		t.lastCheckpoint = &Checkpoint{state, slices.Clip(t.passed), r.selection.newest}
	}
	return t.lastCheckpoint
}

// pass has the position of r move behind messages that r was told of, so that it is not told again.
func (r *Reader) pass(publisher, seq uint64, published time.Duration) {
	if r.tracking.active {
		r.tracking.pass(position.Mark{Publisher: publisher, Seq: seq, Published: r.started.Add(published)})
	}
}

// show has a message carry what its reader has yet to be told.
func (r *Reader) show(m *Message) {
	m.Missed, m.Gap = r.loss.Show()
	m.early = r.memory.waitsForHistory() || r.tracking.lacking || r.files.early || m.Late // a late message may be dated after others that follow it
	if r.tracking.checkpointDue || m.Gap && r.tracking.active {
		m.checkpoint = r.Checkpoint()
		r.tracking.handedOver()
	}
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
