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
	lane.transient = true
	lane.table = g.table
	lane.wallAhead = g.wallAhead
	lane.onBurst = g.onBurst
}

// Lane is the log of transient messages. It is nil until the mesh has had one.
func (g *Log) Lane() *Log { return g.lane }

// Delivered returns a Reader of all that has been delivered since the peer started, and is still kept.
func (g *Log) Delivered(own bool) Reader { return g.newReader(own, 0, 0) }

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
	s := &r.selection
	if g.lane == nil {
		s.beforeLane = true
		return
	}
	cursor := g.lane.Delivered(r.Own)
	if !s.beforeLane {
		cursor = g.lane.Tail(r.Own)
	}
	cursor.selection.filters = s.filters
	cursor.selection.changing = s.changing
	cursor.selection.raw = s.raw
	cursor.selection.owner = r
	cursor.bounded = r.bounded
	cursor.until = r.until
	r.lane = &cursor
	s.router.addToLane(r.lane)
}

// readLane appends up to so many transient messages, and reports whether r has read all.
func (g *Log) readLane(r *Reader, list []Message, room int) (_ []Message, atEnd bool) {
	if r.selection.revision < r.selection.opening {
		return list, false
	}
	first := len(list)
	r.lane.selection.seen = r.selection.seen
	r.lane.selection.revision = r.selection.revision
	list, atEnd = g.lane.readLog(r.lane, list, first+min(max(room, 0), math.MaxInt-first))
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
