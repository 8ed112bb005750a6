package journal

import (
	"math"
	"time"
)

// Transient messages have a log of their own, the lane, so that they evict no others. It has no disk, notes or positions, and
// feeds the same table of values. A reader that wants them is a cursor in each of the two logs, and reads them in turn.

// Attach makes another log, which is still empty, the lane of g.
func (g *Log) Attach(lane *Log) {
	g.lane = lane
	g.reading.lane = &lane.reading
	lane.reading.presenter.transient = true
	lane.values.transient = true
	lane.values.table = g.values.table
	lane.clock.wallAhead = g.clock.wallAhead
	lane.store.memory.onBurst = g.store.memory.onBurst
}

// Lane is the log of transient messages. It is nil until the mesh has had one.
func (g *Log) Lane() *Log { return g.lane }

// Transient has r get transient messages too, from its next Read on.
func (r *Reader) Transient() { r.selection.lanes = true }

// TransientMissed is how many transient messages r expected and did not get.
func (r *Reader) TransientMissed() uint64 {
	if r.lane == nil {
		return 0
	}
	return r.lane.Missed
}

// TimeLeft is how long a message with a time to live has until it expires. Now is by the clock of its log.
func (m *Message) TimeLeft(now time.Time) time.Duration {
	return m.TTL - now.Sub(m.Published.Add(-m.ahead))
}

// joinLane gives r its cursor in the lane, once there is one. If r was there first, it gets all of it.
func (g *Log) joinLane(r *Reader) {
	switch {
	case g.lane == nil:
		r.selection.beforeLane = true
	case r.selection.beforeLane:
		r.setLane(g.lane.Delivered(r.Own))
	default:
		r.setLane(g.lane.Tail(r.Own))
	}
}

// setLane makes a new reader of the lane the cursor of r there, with the same filters and end.
func (r *Reader) setLane(cursor Reader) {
	s := &r.selection
	cursor.selection.filters = s.filters
	cursor.selection.changing = s.changing
	cursor.selection.raw = s.raw
	cursor.routing.owner = r
	cursor.bounds = timeBounds{hasEnd: r.bounds.hasEnd, end: r.bounds.end}
	r.lane = &cursor
	r.routing.router.addToLane(r.lane)
}

// readLane appends up to so many transient messages, and reports whether r has read all.
func (d *reading) readLane(r *Reader, list []Message, room int) (_ []Message, atEnd bool) {
	if r.selection.revision < r.selection.opening {
		return list, false
	}
	first := len(list)
	r.lane.selection.seen = r.selection.seen
	r.lane.selection.revision = r.selection.revision
	list, atEnd = d.lane.readLog(r.lane, list, first+min(max(room, 0), math.MaxInt-first))
	r.selection.seen = r.lane.selection.seen
	r.lane.selection.atEnd = atEnd
	return list, atEnd
}

// showTransient marks a message of the lane. Its losses have a count of their own.
func (r *Reader) showTransient(m *Message) {
	m.Transient = true
	m.TransientMissed, _ = r.loss.Show()
}

// addToLane has the router of the lane serve a cursor there. The router may be nil.
func (t *Router) addToLane(cursor *Reader) {
	if t == nil {
		return
	}
	if t.lane == nil {
		t.lane = new(Router)
	}
	t.lane.Add(cursor)
}
