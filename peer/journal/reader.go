package journal

import (
	"slices"
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/internal/position"
	"hearsay/peer/planted"
)

// Reader is a cursor for somebody on this machine who reads what is delivered here. It may be as slow as the log is long.
// It gets each message that it is owed once, and those of an origin in order.
type Reader struct {
	Own    bool          // read what is published here, too
	Missed uint64        // messages that it is owed and did not get, since they are no longer kept
	Gaps   uint64        // how often it has learned that messages may be gone, and not how many
	Cause  GapCause      // of the last gap
	Since  time.Duration // of a publisher of which it has read nothing, it is owed what was published since then

	at   Place       // of the next message to look at
	read []readUpTo  // by Origin.Slot
	loss loss.Cursor // what it expects, and what it was told of losses

	waited  bool    // it passed over messages, since history had yet to bring those before them
	backlog []Place // messages behind the cursor that it reads first: history that it is owed, and what waited for that

	countDue bool // an origin's last message is gone, and is counted when the reader has the earlier ones

	prepended, settled, expired int // the log's, when it last looked

	// See reader_pages.go.
	pages      Pages
	paging     bool // it reads by a plan, and not at its place
	hasPaged   bool
	early      bool          // the message at hand is ahead of older ones
	held       bool          // its last page has ended, since origins in memory come before what the files have from
	heldAt     int64         // this time on
	memoryFrom time.Duration // what it has yet to read in memory may be so old

	// See window.go.
	bounded bool
	until   time.Duration
	stopped bool // some origin has later messages
	window  window

	started    time.Time       // the log's
	tracked    bool            // a position follows it
	clock      loss.Clock      // to which that refers,
	clocked    bool            // once it is set
	outlasted  bool            // see Position
	passed     []position.Mark // see Checkpoint
	changed    bool            // the next message carries a checkpoint
	behind     bool            // history is still to come that it is owed
	lookedAt   int             // the log's settled, when it last looked for that
	caughtUp   bool            // see readerState
	checkpoint *Checkpoint     // the last one that was made

	selection selection
	lane      *Reader // its cursor among the transient messages; nil if it has none yet, or wants none
}

// readUpTo is how far a reader has read one origin.
type readUpTo struct {
	origin  *Origin
	seq     uint64
	marked  bool // it is owed all that comes behind seq
	stopped bool // the next message is later than the reader's end

	skippedAt int // the origin's index in selection.skipped, if it is there
}

// Tail returns a Reader of what is delivered from now on.
func (g *Log) Tail(own bool) Reader {
	reportFrom := g.now()
	if g.Since < 0 { // the history that is still to come counts as delivered
		reportFrom = g.oldestExpected()
	}
	r := g.newReader(own, g.Since, reportFrom)
	r.at = g.End()
	r.selection.revision = g.table.Revision()
	for o := range g.all {
		if m := r.upTo(o); o.Upto > 0 {
			m.seq, m.marked = o.Upto, !g.isPast(o)
		}
	}
	return r
}

// isPast reports whether an origin was restored, and has not published since this peer started. What it published while this
// peer was off is history, and not the next message for a new reader.
func (g *Log) isPast(o *Origin) bool { return o.restored && o.Published < g.Since }

// History returns a Reader of all that is kept, here or by other peers, and then of what is delivered. It is told of missing
// messages unless they have expired.
func (g *Log) History(own bool) Reader {
	if planted.On(planted.HistoryFromNow) {
		return g.Tail(own)
	}
	r := g.history(own, loss.LongAgo)
	r.selection.recalls = true
	return r
}

func (g *Log) history(own bool, since time.Duration) Reader {
	reportFrom := since
	if g.evidence.HasExpired(since) {
		reportFrom = g.oldestExpected()
	}
	r := g.newReader(own, max(since, g.now()-g.retain), reportFrom)
	r.loss.Rewind(&g.evidence, g.view(), r.view())
	for o := range g.all {
		if o.Upto == 0 || o.Pending() > 0 || o.Own && !own {
			continue
		}
		first, before := g.KeptFrom(o, 1)
		if since > loss.LongAgo && (first == 1 || before < since) {
			continue // the time says where it begins
		}
		m := r.upTo(o)
		m.seq = first - 1
		m.marked = true
		if m.seq > 0 && before >= r.loss.ReportFrom {
			r.loss.FlagGone(&g.evidence)
		}
	}
	r.export()
	return r
}

func (g *Log) newReader(own bool, since, reportFrom time.Duration) Reader {
	return Reader{Own: own, Since: since, loss: g.evidence.Tail(since, reportFrom), started: g.started}
}

// oldestExpected is when the oldest message was published that a reader of history can count on. Older ones may expire while
// they are copied.
func (g *Log) oldestExpected() time.Duration { return g.now() - g.retain + g.retain/8 }

// Knows reports whether an origin is known here that is in the position, or none is in it.
func (g *Log) Knows(p *Position) bool {
	for o := range g.all {
		if p.Has(o.ID) {
			return true
		}
	}
	return p.IsNew()
}

// Read appends what r reads next to list, as long as there are less than most messages in it. A batch of a [Router] comes whole.
// As many transient messages may come besides.
func (g *Log) Read(r *Reader, list []Message, most int) []Message {
	if r.selection.lanes && r.lane == nil {
		g.joinLane(r)
	}
	room := most - len(list)
	list, atEnd := g.readLog(r, list, most)
	// A feed's transient value would hide the earlier ones of its topic that are still in the files.
	if r.lane != nil && (!r.paging || r.selection.changing == nil) {
		var laneAtEnd bool
		list, laneAtEnd = g.readLane(r, list, room)
		atEnd = atEnd && laneAtEnd
	}
	if atEnd && !g.transient { // or a log would yet show what the table has
		list = g.restate(r, list, most, g.table.Revision())
	}
	r.selection.atEnd = atEnd && len(list) < most
	r.selection.router.wake(r)
	return list
}

// readLog is Read for one log. It reports whether that has nothing more to show, and waits for nothing.
func (g *Log) readLog(r *Reader, list []Message, most int) (_ []Message, atEnd bool) {
	defer g.leave(r)
	r.caughtUp = false
	r.window.idle = false
	if !g.prepare(r) {
		return list, false
	}
	g.followMoves(r)
	if r.expired != g.expired { // long before their origins are forgotten
		r.expired = g.expired
		g.missed(r)
	}
	list = g.restate(r, list, most, r.selection.opening)
	first := len(list)
	if len(list) < most && r.selection.router.inStep(r) {
		list = g.readBatch(r, list)
	}
	for len(list) < most {
		c, e := g.next(r)
		if e == nil {
			r.selection.routed = r.selection.routed[:0]
			r.window.idle = !r.paging && r.prepended == g.prepended
			if r.behind && r.window.idle && !r.waited { // a push may have brought what it waited for
				r.behind = g.expectsHistory(r)
			}
			r.caughtUp = !r.paging && !r.stopped && !r.behind && !r.waited && !g.evidence.Lacking()
			atEnd = r.window.idle && !r.behind && !r.waited
			break
		}
		o := g.Of(e)
		if o == nil || !g.reads(r, o, e) {
			continue
		}
		list = g.present(r, list, o, c, e)
		if planted.On(planted.DeliverTwice) && e.Seq%16 == 0 {
			list = g.present(r, list, o, c, e)
		}
	}
	for i := first + 1; planted.On(planted.SwapDeliveries) && i < len(list); i++ {
		if list[first].Origin == list[i].Origin {
			list[first], list[i] = list[i], list[first]
			break
		}
	}
	return list, atEnd
}

// leave ends a Read.
func (g *Log) leave(r *Reader) {
	r.export()
	if len(r.backlog) > 0 {
		g.demand.look(Place{})
	} else {
		g.demand.look(r.at)
	}
}

// next moves r behind the next message that it has to look at, and returns that; nil if there is none for now.
func (g *Log) next(r *Reader) (*Chunk, *Entry) {
	if r.at == (Place{}) && g.Saves() { // it catches up by time, and not in the order of the log
		r.paging = true
	}
	for {
		for len(r.backlog) > 0 {
			c, e := g.At(r.backlog[0])
			if r.backlog = r.backlog[1:]; e != nil {
				return c, e
			}
		}
		if r.paging {
			if c, e := g.nextPaged(r); e != nil || r.pages.Open() {
				return c, e
			}
			r.at = g.End()
			r.settled = g.settled - 1
			g.lookBack(r)
			continue
		}
		if c, e := g.Next(&r.at); e != nil {
			if r.at.Index == 0 {
				g.missed(r)
			}
			r.at.Index++
			return c, e
		}
		if r.at == (Place{}) { // history comes newest first, so it is left to lookBack
			r.at = g.End()
		}
		if g.lookBack(r); len(r.backlog) == 0 && !r.paging {
			if r.countDue {
				g.missed(r)
			}
			return nil, nil
		}
	}
}

// upTo is how far r has read an origin.
func (r *Reader) upTo(o *Origin) *readUpTo {
	for o.Slot >= len(r.read) {
		r.read = append(r.read, readUpTo{})
	}
	m := &r.read[o.Slot]
	if m.origin != o {
		*m = readUpTo{origin: o, seq: o.known}
		if read := r.loss.Mark(o.publisher); read > 0 {
			m.seq, m.marked = max(read, o.known), true
		}
	}
	return m
}

// reads reports whether r reads a message of o now.
func (g *Log) reads(r *Reader, o *Origin, e *Entry) bool {
	m := r.upTo(o)
	if e.Seq <= m.seq || o.Own && !r.Own || m.stopped {
		return false
	}
	if !m.marked {
		r.loss.PassOver(e.Published)
		if e.Seq > m.seq+1 {
			r.loss.PassOver(e.Before)
		}
	}
	if e.Seq != m.seq+1 && r.owed(m, e.Before) {
		if after, since := r.need(o); g.KeepsBefore(o, e, after, since) || o.holdsUp(o.Hole(e.Seq-1)) {
			r.waited = true
			return false
		}
	}
	if r.endsBefore(e.Published) {
		r.miss(m, e.Seq-1, e.Before)
		r.stop(m)
		return false
	}
	if r.owed(m, e.Published) {
		r.miss(m, e.Seq-1, e.Before)
		m.marked = true
	}
	if m.marked && e.Flags&Late != 0 && !planted.On(planted.DropMessage) {
		r.miss(m, e.Seq, e.Published)
	}
	m.seq = e.Seq
	return m.marked && e.Flags&Late == 0
}

// owed reports whether r is owed a message that it has not read, and that was published at the given time.
func (r *Reader) owed(m *readUpTo, published time.Duration) bool {
	return m.marked || published >= r.loss.SinceFor(m.origin.jumps)
}

// reach is how far r may read o. Beyond that lies history that r is owed, and that may still come.
func (r *Reader) reach(o *Origin) uint64 {
	for h := range o.Awaited {
		if m := r.upTo(o); o.holdsUp(*h) && m.seq < h.High && r.owed(m, h.At) {
			return h.Low
		}
	}
	return o.Upto
}

// miss counts messages up to seq as missed, if r has not read them and is owed them. The last of them was published at the
// given time.
func (r *Reader) miss(m *readUpTo, seq uint64, published time.Duration) {
	if !r.owed(m, published) || !m.marked && r.loss.Predates(published) {
		return
	}
	if !m.marked && r.Since >= 0 {
		m.seq = max(m.seq, m.origin.Early)
	}
	if !m.marked {
		r.skipOlderRuns(m, seq)
	}
	if seq > m.seq && r.endsBefore(published) { // some of them may lie before its end
		if !m.stopped {
			r.loss.Flag(loss.Gone)
		}
		r.stop(m)
		return
	}
	if seq > m.seq {
		if m.seq == 0 && m.origin.uncertain {
			r.loss.Flag(loss.Gone) // it may have read them
		} else {
			r.loss.Miss(m.origin.publisher, m.seq, seq)
		}
		r.pass(m.origin.publisher, seq, published)
		m.seq, m.marked = seq, true
	}
}

// missed counts what r has not read of origins whose last message is gone, once r has read the earlier ones that are kept.
func (g *Log) missed(r *Reader) {
	r.countDue = false
	for o := range g.all {
		if g.keepsLast(o) || o.Upto == 0 || o.Own && !r.Own || r.upTo(o).stopped {
			continue
		}
		m := r.upTo(o)
		after, since := r.need(o)
		filesHave := g.InFiles(o, after, since) || r.pages.Open() || o.holdsUp(o.Hole(o.Upto))
		if _, e := g.At(o.newest); filesHave || e != nil && e.Seq > m.seq && r.owed(m, e.Published) {
			r.countDue = true
			continue
		}
		r.miss(m, o.Upto, o.Published)
	}
}

// lookBack fills the backlog of r, which is at the end of the log, if history has brought messages that r is owed. While more
// is coming, it does so only when r has all that it waited for. So r reads history in the order of the log.
func (g *Log) lookBack(r *Reader) {
	settled := r.settled != g.settled
	if r.backlog = nil; !settled && (!r.waited || r.prepended == g.prepended) {
		return
	}
	r.prepended, r.settled, r.waited = g.prepended, g.settled, false
	var ready []*Origin
	for o := range g.all {
		if m := r.upTo(o); !m.marked && m.seq < o.Upto && (!o.Own || r.Own) {
			r.loss.PassOver(o.Published)
		}
		if r.expectsHistoryOf(o) {
			g.await(r, o)
		}
		if m := r.upTo(o); m.seq < o.Upto && (!o.Own || r.Own) && !m.stopped && r.owed(m, o.Published) {
			if r.waited = r.waited || r.reach(o) < o.Upto; r.reach(o) > m.seq {
				ready = append(ready, o)
			}
		}
	}
	if r.waited && !settled {
		return
	}
	r.behind = r.loss.FromPast && g.expectsHistory(r)
	if g.Saves() {
		r.backlog = g.plan(r, ready)
	} else {
		r.backlog = g.readableByPlace(r, ready)
	}
	g.missed(r)
}

// readableByPlace lists what r may read next of some origins, in the order of the log where it can.
func (g *Log) readableByPlace(r *Reader, origins []*Origin) (places []Place) {
	var mixed []Place // of origins whose messages do not lie in order, since some have filled a hole
	for _, o := range origins {
		if list := g.readable(r, o); slices.IsSortedFunc(list, Place.compare) {
			places = append(places, list...)
		} else {
			mixed = append(mixed, list...)
		}
	}
	slices.SortFunc(places, Place.compare)
	return append(places, mixed...)
}

// expectsHistory reports whether messages have yet to come that r is owed, and that were published before this peer started.
func (g *Log) expectsHistory(r *Reader) bool {
	for o := range g.all {
		if r.expectsHistoryOf(o) {
			return true
		}
	}
	return false
}

func (r *Reader) expectsHistoryOf(o *Origin) bool {
	seq, published, claimed := o.claim.Pending(o.Upto)
	m := r.upTo(o)
	return claimed && !o.Stalled && published < 0 && seq > m.seq && r.owed(m, published) || r.reach(o) < o.Upto
}

// readable lists the messages of o that r may read next, in their order.
func (g *Log) readable(r *Reader, o *Origin) (list []Place) {
	m, reach := r.upTo(o), r.reach(o)
	for p, e := range g.Back(o) {
		if e.Seq > reach {
			continue
		}
		if e.Seq <= m.seq && g.stored != nil {
			break
		}
		if list = append(list, p); e.Seq <= m.seq+1 || !r.owed(m, e.Before) {
			break
		}
	}
	slices.Reverse(list)
	return list
}
