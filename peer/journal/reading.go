package journal

import (
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/internal/loss"
	"hearsay/peer/planted"
)

// reading serves the readers of a log. It makes them, and has the order of a Read: the tracker brings the reader up to date, the
// presenter shows the values with which it begins, and then the walker finds each message and the presenter shows it.
//
// It has no state of any reader, and changes no message.
type reading struct {
	store    *store         // the messages
	evidence *loss.Evidence // what is known of absent messages
	clock    *logClock      // the log's times
	values   *keptValues    // the table, whose revision says what a reader has seen

	walker    walker    // finds a reader's next message
	presenter presenter // decides what a reader is shown of that message
	tracker   tracker   // keeps a reader's position

	lane  *reading                      // serves the cursors among the transient messages; nil until there are some
	judge func(lack.Query) lack.Verdict // says whether the peer has the messages of a time; nil if it has them all
}

func newReading(s *store, evidence *loss.Evidence, clock *logClock, demand *demand, kept *keptValues) reading {
	return reading{
		store: s, evidence: evidence, clock: clock, values: kept,
		walker:    walker{store: s, evidence: evidence, demand: demand},
		presenter: presenter{store: s, evidence: evidence, clock: clock, values: kept},
		tracker:   tracker{store: s, evidence: evidence, clock: clock, demand: demand},
	}
}

// tail returns a Reader of what is delivered from now on. logSince is [Log.Since].
func (d *reading) tail(own bool, logSince time.Duration) Reader {
	reportFrom := d.clock.now()
	if logSince < 0 { // the history that is still to come counts as delivered
		reportFrom = d.clock.oldestExpected()
	}
	r := d.newReader(own, logSince, reportFrom)
	r.memory.place = d.store.memory.end()
	r.selection.revision = d.values.table.Revision()
	for o := range d.store.origins.all {
		if m := r.upTo(o); o.Upto > 0 {
			m.seq, m.marked = o.Upto, !o.isPast(logSince)
		}
	}
	return r
}

// history returns a Reader of all that was published since a time, here or at other peers.
func (d *reading) history(own bool, since time.Duration) Reader {
	reportFrom := since
	if d.evidence.HasExpired(since) {
		reportFrom = d.clock.oldestExpected()
	}
	r := d.newReader(own, max(since, d.clock.now()-d.clock.retain), reportFrom)
	r.loss.Rewind(d.evidence, d.store.view(), r.view())
	for o := range d.store.origins.all {
		if o.Upto == 0 || o.Pending() > 0 || o.Own && !own {
			continue
		}
		first, before := d.store.keptFrom(o, 1)
		if since > loss.LongAgo && (first == 1 || before < since) {
			continue // the time says where it begins
		}
		m := r.upTo(o)
		m.seq = first - 1
		m.marked = true
		if m.seq > 0 && before >= r.loss.ReportFrom {
			r.loss.FlagGone(d.evidence)
		}
	}
	r.export()
	return r
}

// historySince returns a Reader of what was published since a time, by the machine's clock.
func (d *reading) historySince(own bool, t time.Time) Reader {
	r := d.history(own, d.clock.byWall(t))
	r.bounds.hasStart = true
	r.bounds.start = d.clock.byWall(t)
	r.bounds.askedAt = d.clock.now()
	if d.evidence.HasExpired(d.clock.byWall(t)) {
		r.bounds.incomplete = lack.Expired
	}
	return r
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

func (d *reading) newReader(own bool, since, reportFrom time.Duration) Reader {
	return Reader{Own: own, Since: since, loss: d.evidence.Tail(since, reportFrom), started: d.clock.started}
}

// read reads the log and the lane in turn, and then the values that neither has shown.
func (d *reading) read(r *Reader, list []Message, most int) []Message {
	room := most - len(list)
	list, atEnd := d.readLog(r, list, most)
	// A feed's transient value would hide the earlier ones of its topic that are still in the files.
	if r.lane != nil && (!r.files.active || r.selection.changing == nil) {
		var laneAtEnd bool
		list, laneAtEnd = d.readLane(r, list, room)
		atEnd = atEnd && laneAtEnd
	}
	if atEnd && !d.presenter.transient { // or a log would yet show what the table has
		list = d.presenter.restate(r, list, most, d.values.table.Revision())
	}
	r.selection.atEnd = atEnd && len(list) < most
	r.routing.router.wake(r)
	return list
}

// readLog is read for one log. It reports whether that has nothing more to show, and waits for nothing.
func (d *reading) readLog(r *Reader, list []Message, most int) (_ []Message, atEnd bool) {
	defer d.walker.leave(r)
	r.tracking.caughtUp = false
	r.bounds.drained = false
	if !d.tracker.refresh(r) {
		return list, false
	}
	d.walker.followMoves(r)
	if r.memory.noteSweeps(d.store.memory.sweeps) { // long before their origins are forgotten
		d.walker.countMissed(r)
	}
	list = d.presenter.restate(r, list, most, r.selection.opening)
	first := len(list)
	if len(list) < most && r.routing.router.inStep(r) {
		list = d.readBatch(r, list)
	}
	for len(list) < most {
		c, e := d.walker.next(r)
		if e == nil {
			atEnd = d.noteDrained(r)
			break
		}
		o := d.store.origins.of(e)
		if o == nil || !d.walker.reads(r, o, e) {
			continue
		}
		list = d.presenter.present(r, list, o, c, e)
		if planted.On(planted.DeliverTwice) && e.Seq%16 == 0 {
			list = d.presenter.present(r, list, o, c, e)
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

// noteDrained notes that the walker has no message for r now. It reports whether r waits for none either.
func (d *reading) noteDrained(r *Reader) (atEnd bool) {
	r.routing.routed = r.routing.routed[:0]
	r.bounds.drained = !r.files.active && r.memory.prependedSeen == d.store.memory.prepended
	if r.memory.awaitsHistory && r.bounds.drained && !r.memory.heldBack { // a push may have brought what it waited for
		r.memory.awaitsHistory = r.expectsHistory(&d.store.origins)
	}
	waits := r.memory.waitsForHistory()
	r.tracking.caughtUp = !r.files.active && !r.bounds.someStopped && !waits && !d.evidence.Lacking()
	return r.bounds.drained && !waits
}

// until gives r an end, and returns how long it is until then.
func (d *reading) until(r *Reader, t time.Time) time.Duration {
	now := d.clock.now()
	end := now
	if !t.IsZero() {
		end = d.clock.byWall(t)
	}
	r.bounds.setEnd(end, now)
	return end - now
}

// ended reports whether r has read all up to its end that will come, and notes why that may not be all.
func (d *reading) ended(r *Reader) bool {
	if !r.bounds.needsVerdict(d.clock.now()) {
		return false
	}
	return r.bounds.takeVerdict(d.verdictFor(r), r.AtEnd(), r.Missed > 0 || r.Gaps > 0)
}

func (d *reading) verdictFor(r *Reader) lack.Verdict {
	if d.judge == nil || planted.On(planted.EndWithoutVerdict) {
		return lack.Verdict{}
	}
	q := lack.Query{Since: r.Since, Until: r.bounds.end, AsOf: r.bounds.asOf}
	if r.loss.HasMarks() { // it expects all that follows those, however old
		q.Since = loss.LongAgo
	}
	return d.judge(q)
}
