package loss

import (
	"slices"
	"time"

	"hearsay/peer/internal/position"
	"hearsay/peer/planted"
)

const (
	// holdFor is how long after its peer's start a resumed reader gets nothing, unless the mesh vouches for its position. Peers
	// on one LAN find each other within a second. After that, the first message shows a gap.
	holdFor = time.Second
	// evidenceFor is how long after its peer's start such a reader is told of a gap, if no message has come.
	evidenceFor = 5 * time.Second
	// newsFor is how long after it has resumed any such reader waits. Its clock may be on the way from the peer that it left.
	newsFor = 200 * time.Millisecond
)

// Move is how the position from which a reader has resumed must change its times to those of the reader's new peer.
type Move struct {
	Shift  time.Duration // from the position's times to the peer's
	Reset  bool          // the position could not be placed, so its times mean nothing here
	Fresh  bool          // its marks may be years younger than they seem, and count as made now
	Jumped time.Duration // how far the clock by which it was placed has jumped since
}

// resumption is what a cursor knows of the position from which its reader goes on.
type resumption struct {
	position position.Fields // with the times of the peer that wrote it
	at       time.Duration   // when the reader came
	method   method          // how the position is placed so far
	move     Move            // see Cursor.Move

	uncertainFrom  time.Duration // see placement
	droppedOld     bool          // the position has dropped marks for their age
	flaggedCrowded bool          // the reader was told that it may have passed over messages for lack of marks

	ahead          time.Duration // see placement
	clockZero      time.Duration // the Zero of the position's clock, when the position was placed by it
	suspectedUntil time.Duration // the reader was told of the suspicions that arrived before this time
}

// Resume returns the cursor of a reader that goes on from a position. Update places it.
func (e *Evidence) Resume(p position.Fields) Cursor {
	c := Cursor{Missed: p.Missed, FromPast: true, lastGoneAt: LongAgo, toldUntil: LongAgo, marks: make(map[uint64]uint64, len(p.Marks))}
	for _, m := range p.Marks {
		c.marks[m.Publisher] = m.Seq
	}
	p.Marks = slices.Clone(p.Marks)
	if expired := p.Made.Add(-e.retain); p.Clock == 0 && expired.After(p.ReportFrom) {
		p.ReportFrom = expired // what had expired by then was the earlier peer's to tell
	}
	c.resumed = &resumption{position: p, at: e.now, droppedOld: !p.Crowded && p.Clock != 0 && p.Since.Sub(p.ReportFrom) > Slack}
	c.resumed.suspectedUntil = LongAgo
	if p.Gap {
		c.Flag(Earlier)
	}
	if planted.On(planted.InventLoss) {
		c.Missed++
	}
	if planted.On(planted.InventGap) {
		c.Flag(Unknown)
	}
	return c
}

// Waits reports whether the reader has resumed, and its position is not placed yet.
func (c *Cursor) Waits() bool { return c.resumed != nil && c.resumed.method == wait }

// ReadUntil is the time before which a resumed reader had read all that was published, but for late arrivals. It is long ago for
// any other reader, and where the position's times mean nothing.
func (c *Cursor) ReadUntil(e *Evidence) time.Duration {
	if c.resumed == nil || c.resumed.move.Reset || c.resumed.position.Complete.IsZero() {
		return LongAgo
	}
	return Bounded(c.resumed.position.Complete.Sub(e.started)) + c.resumed.move.Shift - Slack
}

// DroppedOld reports whether the reader has resumed from a position that has dropped marks for their age. It may then have read
// the first messages of a publisher of which it has no number.
func (c *Cursor) DroppedOld() bool { return c.resumed != nil && c.resumed.droppedOld }

// IsCrowded reports whether the reader has resumed from a position that has dropped marks for lack of room.
func (c *Cursor) IsCrowded() bool { return c.resumed != nil && c.resumed.position.Crowded }

// Move is for the reader's position. It is zero unless the reader has resumed.
func (c *Cursor) Move() Move {
	if c.resumed == nil {
		return Move{}
	}
	return c.resumed.move
}

// place places the position of a resumed reader, or places it better. It reports false while the reader must wait.
func (c *Cursor) place(e *Evidence, log Log, r Reader) bool {
	from := c.resumed
	if e.mayDeclareOutage() { // the gap, if there is one, comes before the next message
		e.wakeReader(from.at)
		return false
	}
	if from.method != byClock {
		s := e.situationOf(log, r, from)
		from.move.Fresh = s.clockPrivate
		p := place(&from.position, s)
		if p.method == byClock && !s.placed {
			p = c.allowForRollback(e, log, r, p)
		}
		switch p.method {
		case wait:
			e.wakeReader(from.at)
			return false
		case unchanged:
			return true
		}
		from.clockZero = s.clock.Zero
		c.take(e, log, r, p)
	}
	if from.method == byClock {
		c.followJumps(e)
	}
	return true
}

func (e *Evidence) situationOf(log Log, r Reader, from *resumption) situation {
	clock, known := e.trustedClock(from.position.Clock)
	_, shared := e.clocks.findShared(from.position.Clock)
	return situation{
		started: e.started, retain: e.retain, resumedAt: from.at,
		clock: clock, clockKnown: known, clockPrivate: known && !shared,
		coverage: e.coverage, joined: e.joined, amongDisks: e.disks.inMesh,
		mayLearnMore: e.mayLearnMore(log, r, from.at), placed: from.method != wait,
	}
}

// take has the cursor go by a placement.
func (c *Cursor) take(e *Evidence, log Log, r Reader, p placement) {
	from := c.resumed
	earlier := from.method
	earlierSince := c.Since
	c.Window = p.Window
	from.method = p.method
	from.uncertainFrom = p.uncertainFrom
	from.ahead = p.ahead
	if earlier != wait {
		if earlier == byWallClock && c.Since < earlierSince-Slack/2 { // it has passed over messages by a wrong wall clock
			c.Flag(WrongClock)
		}
		return
	}
	from.move.Shift = p.shift
	from.move.Reset = p.method == atStart
	if p.gap != "" {
		c.Flag(p.gap)
		c.lastGoneAt = e.now // what has gone is part of this gap
	}
	c.reportPast(e, log, r)
	c.reportLateArrivals(e, p)
	from.position.Marks = nil
}

// reportLateArrivals flags a gap if a message came late while the reader was away, and the position may take it for read. That
// concerns every position that has dropped marks, for lack of room or for their age.
func (c *Cursor) reportLateArrivals(e *Evidence, p placement) {
	from := &c.resumed.position
	hasDropped := from.Crowded || c.resumed.droppedOld
	if !hasDropped || p.method == atStart || planted.On(planted.SilentCrowding) {
		return
	}
	away := e.instant(from.Complete.Add(p.shift)) - reorder
	switch {
	case !e.late.older.spans(c.Since, away) && !e.late.cameLate(c.Since, away):
	case from.Crowded:
		c.flagCrowded()
	default:
		c.FlagGone(e)
	}
}

// wakeReader has Deadline name the times at which the wait of a resumed reader may be over.
func (e *Evidence) wakeReader(resumedAt time.Duration) {
	e.readerWaited = true
	e.readerWaitsTill = max(e.readerWaitsTill, resumedAt+newsFor)
}

// mayLearnMore reports whether a resumed reader waits for neighbors that this peer has yet to find.
func (e *Evidence) mayLearnMore(log Log, r Reader, resumedAt time.Duration) bool {
	switch {
	case e.now < holdFor || e.now < resumedAt+newsFor:
		return true
	case e.now >= evidenceFor:
		return false
	}
	return !hasMessages(log, r.ReadsOwn())
}

func hasMessages(log Log, own bool) bool {
	for p := range log.Publishers {
		if p.Last > 0 && (own || !p.Own) {
			return true
		}
	}
	return false
}

// followJumps moves the times of a resumed reader back by as much as its clock has jumped. If that can no longer be told, the reader
// gets a gap, and messages of any age.
func (c *Cursor) followJumps(e *Evidence) {
	from := c.resumed
	clock, trusted := e.trustedClock(from.position.Clock)
	if !trusted && e.disks.inMesh {
		from.method = atStart
		c.Since = min(c.Since, from.at-2*e.retain)
		c.Flag(Unknown)
		return
	}
	more := from.clockZero - clock.Zero - from.move.Jumped
	if !e.disks.inMesh || more < minJump || planted.On(planted.IgnoreJumps) {
		return
	}
	from.move.Jumped += more
	c.Since -= more
	c.ReportFrom -= more
	c.unmarkedFrom -= more
}

// PassOver says that the reader takes a message for read, by its time alone.
func (c *Cursor) PassOver(published time.Duration) {
	if c.resumed != nil && c.resumed.uncertainFrom <= published && published < c.Since {
		c.flagCrowded()
	}
}

// flagCrowded flags the gap of a crowded position, once.
func (c *Cursor) flagCrowded() {
	if !c.resumed.flaggedCrowded {
		c.resumed.flaggedCrowded = true
		c.Flag(Crowded)
	}
}
