package journal

import (
	"time"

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
	// timeError is how much two peers may differ about when a message was published, if they share a clock.
	timeError = 500 * time.Millisecond
	// reorder is how much later than a newer message an older one may come, other than as a late arrival.
	reorder = 250 * time.Millisecond
)

// resumption is what a reader knows of the position from which it goes on. The times are the position's own.
type resumption struct {
	made, since, start, complete time.Time
	clock                        uint64
	zero                         time.Time
	crowded                      bool

	resumedAt time.Duration
	placed    bool          // the reader's times are set, and it reads
	byClock   bool          // they are set by the position's clock, and so for good
	shift     time.Duration // from the position's times to this peer's
	dormant   bool          // that clock is dormant, so the marks may be years younger than they seem
	jump      jump
	reset     bool // they could not be placed, so the reader gets all that is kept and has no mark

	// Of a crowded position: the reader may or may not have read what was published from doubt to Reader.Since.
	doubt   time.Duration
	doubted bool // it was told so
}

// Resume returns a Reader that goes on from a position. The caller keeps the position up to date with Advance and Apply.
func (g *Log) Resume(now time.Time, p *Position, own bool) Reader {
	g.Advance(now)
	p.kept = g.retain
	p.resumed = true
	p.resumedAt = now
	p.jumped = 0
	r := Reader{Own: own, Missed: p.missed, marks: make(map[uint64]uint64, len(p.marks)), started: g.started, tracked: true, strict: true, goneAt: longAgo}
	r.from = &resumption{
		made: p.Made, since: p.since, start: p.start, complete: p.complete, clock: p.clock, zero: p.zero, crowded: p.crowded,
		resumedAt: g.memory.now,
	}
	if p.clock == 0 && p.Made.Add(-g.retain).After(p.start) { // what had expired by then was the earlier peer's to tell
		r.from.start = p.Made.Add(-g.retain)
	}
	for i, m := range p.marks {
		if m.seq == All && !m.published.Before(p.Made) { // an earlier run of the reader, which may have spoken until now
			p.marks[i].published = now
		}
		r.marks[m.publisher] = m.seq
	}
	if p.gaps > 0 {
		r.flag(GapEarlier)
	}
	g.prepare(&r)
	return r
}

// prepare brings r up to date with what the mesh knows. It reports whether r may read.
func (g *Log) prepare(r *Reader) bool {
	if r.from != nil && g.inDoubt() { // the gap, if there is one, comes before the next message
		g.await(r)
		return false
	}
	if r.from != nil && !r.from.byClock && !g.place(r) {
		return false
	}
	if r.from != nil && r.from.byClock {
		g.followJumps(r)
	}
	g.reportLosses(r)
	if r.from != nil && g.memory.cameLate(r.Since, r.from.doubt) {
		r.doubtCrowded()
	}
	if r.strict && r.lookedAt != g.settled {
		r.lookedAt = g.settled
		r.behind = r.behind || g.expectsHistory(r)
	}
	if r.tracked {
		g.followClock(r)
	}
	return true
}

// place finds out where in this peer's time the position of r lies, and whether the mesh's memory reaches back to it. It
// reports false while it is too early to tell.
func (g *Log) place(r *Reader) bool {
	mem, from := &g.memory, r.from
	c, known := mem.clocks.find(from.clock)
	_, shared := mem.clocks.shared(from.clock)
	from.dormant = known && !shared
	if from.dormant && g.mayLearnMore(r) { // a neighbor's reading is better
		g.await(r)
		return false
	}
	if known && !g.readsLate(from, c) && !planted.On(planted.TrustWallClock) {
		g.placeByClock(r, c)
		return true
	}
	if from.placed {
		return true
	}
	made := g.instant(from.made)
	wrongClock := made > from.resumedAt+slack && !planted.On(planted.TrustWallClock)
	// If all peers pass clocks on, an unknown one shows that the chain is broken, whatever the wall clock says.
	broken := from.clock != 0 && !mem.mixed && !planted.On(planted.TrustWallClock)
	covered := !wrongClock && !broken && mem.covers <= made
	trusted := covered || !mem.joined || planted.On(planted.TrustPosition)
	if !trusted && g.mayLearnMore(r) {
		g.await(r)
		return false
	}
	if wrongClock || broken && mem.joined {
		g.placeAtStart(r)
	} else {
		g.setTimes(r, 0, slack/2)
	}
	if !trusted && wrongClock {
		r.flag(GapClock)
	} else if !trusted {
		r.flag(GapUnknown)
	}
	if !trusted {
		r.goneAt = mem.now // what has gone is part of this gap
	}
	from.placed = true
	g.reportPast(r)
	return true
}

// readsLate reports whether this peer's reading of a clock puts a position in the future. Then the note that brought the reading
// was held up on its way, and by it the reader would pass over what it is owed. Among disks that is a jump: see unheardJump.
func (g *Log) readsLate(from *resumption, c clock) bool {
	made := c.zero + from.made.Sub(from.zero)
	return !g.disk.inMesh && made-from.resumedAt >= slack
}

// await has the readers read again when the wait of r for evidence may be over.
func (g *Log) await(r *Reader) {
	g.memory.awaited = true
	g.memory.awaitedUntil = max(g.memory.awaitedUntil, r.from.resumedAt+newsFor)
}

// mayLearnMore reports whether r waits for neighbors that this peer has yet to find.
func (g *Log) mayLearnMore(r *Reader) bool {
	switch now := g.memory.now; {
	case now < holdFor || now < r.from.resumedAt+newsFor:
		return true
	case now >= evidenceFor:
		return false
	}
	for o := range g.all {
		if o.Upto > 0 && (r.Own || !o.Own) {
			return false
		}
	}
	return true
}

// placeByClock sets the times of r by a clock that its position shares with this peer.
func (g *Log) placeByClock(r *Reader, c clock) {
	from := r.from
	guess := r.Since
	shift := g.started.Add(c.zero).Sub(from.zero)
	g.setTimes(r, shift-g.unheardJump(from, shift), timeError)
	from.byClock = true
	from.jump = jump{zero: c.zero, seen: g.memory.jumps}
	if !from.placed {
		from.placed = true
		g.reportPast(r)
	} else if !from.reset && r.Since < guess-slack/2 { // it has passed over messages by a wrong wall clock
		r.flag(GapClock)
	}
}

// setTimes shifts the times of the position. A message of a publisher that the position has dropped may seem later than it
// was by the given error.
func (g *Log) setTimes(r *Reader, shift, timeError time.Duration) {
	from := r.from
	since := g.instant(from.since.Add(shift))
	r.Since = since - slack/2
	r.start = g.instant(from.start.Add(shift))
	r.unmarkedStart = since
	from.doubt = never
	if from.crowded && !planted.On(planted.SilentCrowding) {
		r.Since = since - slack + timeError
		from.doubt = g.instant(from.complete.Add(shift)) - reorder
		r.unmarkedStart = min(r.Since, from.doubt)
	}
	if !planted.On(planted.TrustWallClock) { // no position hides what is published after its reader is back
		r.Since = min(r.Since, from.resumedAt)
		r.start = min(r.start, from.resumedAt)
		r.unmarkedStart = min(r.unmarkedStart, from.resumedAt)
	}
	if !from.placed {
		from.shift = shift
	}
}

// placeAtStart has r read all that is kept and that its marks do not cover. Better a message twice than not at all.
func (g *Log) placeAtStart(r *Reader) {
	from := r.from
	r.Since = from.resumedAt - 2*g.retain
	r.start = r.Since
	r.unmarkedStart = from.resumedAt - g.retain
	from.doubt = never
	from.reset = true
	from.shift = g.started.Add(from.resumedAt).Sub(from.made)
}

// passesOver notes that r takes a message for read, by its time alone.
func (r *Reader) passesOver(published time.Duration) {
	if r.from != nil && r.from.doubt <= published && published < r.Since {
		r.doubtCrowded()
	}
}

// doubtCrowded flags the gap of a crowded position, once.
func (r *Reader) doubtCrowded() {
	if !r.from.doubted {
		r.from.doubted = true
		r.flag(GapCrowded)
	}
}
