package journal

import (
	"slices"
	"time"

	"hearsay/peer/internal/topic"
)

// Router spares readers with filters a look at every message. It looks at each new message once, and finds its readers in a
// tree of their filters. A reader that is in step with the log then takes only its own messages, and jumps over the others.
// Any other reader walks the log as usual, so a Router changes only the cost. The zero value is ready.
//
// A batch may go on for many turns. Readers for which it has nothing need not read until it ends, so idle ones cost almost nothing.
type Router struct {
	filters topic.Tree[*Reader]
	readers []*Reader
	lane    *Router // for their cursors among the transient messages
	sawLane bool    // the log had a lane when it was last routed

	// Invariant: awake has each reader that was added and is not Idle, once. So it has all those without filters.
	awake []*Reader

	from, to Place       // the batch: the messages that have come since the call of Route before the last
	runs     []originRun // its origins
	runOf    []int       // by Origin.Slot: the index in runs, if the origin there is the same
	usable   bool        // every message of the batch is still kept, is for readers, and follows the one before it
	done     bool        // the log may have changed since that was checked
}

const (
	// maxBatch is the most messages that one turn adds to a batch, which a reader takes at once. Readers walk through more.
	maxBatch = 8192
	// batchShare of the log is how long a batch may get, so that no reader is near the messages that are evicted.
	batchShare = 8
)

// originRun is the messages of one origin in a batch.
type originRun struct {
	origin *Origin
	first  uint64
	begun  time.Duration // when that one was published
	last   Entry
}

// routing is what a Router keeps in each of its readers.
type routing struct {
	router     *Router // the router that serves the reader; nil if there is none
	routed     []Place // the messages of the router's batch that match the reader's filters
	routedFrom Place   // where the router began to look for such messages
	awake      bool    // the reader is in the router's list of those that may not be idle
	owner      *Reader // the reader whose cursor in the lane this is; nil for any other
}

// Add has the router serve a reader. One without filters walks the log, and is never Idle. The reader must not move in memory.
func (t *Router) Add(r *Reader) {
	t.wake(r)
	if r.selection.filters == nil {
		return
	}
	r.routing.router = t
	t.readers = append(t.readers, r)
	r.routing.routedFrom = t.to
	r.routing.routed = nil
	for f := range r.selection.eachFilter {
		t.filters.Add(f.String(), r)
	}
}

// Remove undoes Add.
func (t *Router) Remove(r *Reader) {
	t.awake = slices.DeleteFunc(t.awake, func(other *Reader) bool { return other == r })
	r.routing.awake = false
	if r.routing.router != t {
		return
	}
	r.routing.router = nil
	if r.lane != nil && t.lane != nil {
		t.lane.Remove(r.lane)
	}
	t.readers = slices.DeleteFunc(t.readers, func(other *Reader) bool { return other == r })
	for f := range r.selection.eachFilter {
		t.filters.Remove(f.String(), r)
	}
}

// give adds the message at p to those of the batch that match. The tree may name a reader twice, or wrongly: it checks itself.
func (t *Router) give(r *Reader, p Place) {
	s := &r.routing
	if len(s.routed) == 0 || s.routed[len(s.routed)-1] != p {
		s.routed = append(s.routed, p)
	}
	t.wake(r)
}

// wake notes that r may no longer be Idle. A cursor in the lane wakes its reader. The router may be nil.
func (t *Router) wake(r *Reader) {
	if owner := r.routing.owner; owner != nil {
		t = owner.routing.router
		r = owner
	}
	if t != nil && !r.routing.awake {
		r.routing.awake = true
		t.awake = append(t.awake, r)
	}
}

// Route begins a batch with the messages that have come since the last call. All readers read next, before the log changes.
func (t *Router) Route(g *Log) {
	if t.lane != nil {
		t.lane.Route(g.lane)
	}
	t.from = t.to
	t.usable = len(t.readers) > 1 // one reader is as quick by itself
	clear(t.runs)
	t.runs = t.runs[:0]
	for _, r := range t.readers {
		r.routing.routed = r.routing.routed[:0]
	}
	t.route(&g.reading)
}

// Extend is Route, but the batch goes on.
func (t *Router) Extend(g *Log) {
	if t.lane != nil {
		t.lane.Extend(g.lane)
	}
	t.route(&g.reading)
}

// Spares reports whether the batch may go on. Then only the readers that are not Idle need to read.
func (t *Router) Spares(g *Log) bool {
	at := t.from
	g.store.memory.next(&at)
	return t.usable && g.store.memory.behind(at) <= g.tailBytes()/batchShare && (t.lane == nil || t.lane.Spares(g.lane))
}

// Idle reports whether r has read all that there was, and the batch has nothing for it. Its position, its losses and values that
// come by no message wait until it reads again.
func (t *Router) Idle(g *Log, r *Reader) bool {
	s := &r.selection
	if r.routing.router != t || !s.atEnd || len(r.routing.routed) > 0 {
		return false
	}
	return !s.lanes || g.lane == nil || r.lane != nil && t.lane.Idle(g.lane, r.lane)
}

// Busy returns the readers that are not Idle, and does not look at those that have been since the last call. The list is read only,
// and good until a reader is removed or Busy is called again.
func (t *Router) Busy(g *Log) []*Reader {
	t.awake = slices.DeleteFunc(t.awake, func(r *Reader) bool {
		r.routing.awake = !t.Idle(g, r)
		return !r.routing.awake
	})
	return t.awake
}

// route adds the new messages to the batch, and finds their readers.
func (t *Router) route(d *reading) {
	if d.lane != nil && !t.sawLane { // readers have yet to join it
		t.sawLane = true
		for _, r := range t.readers {
			t.wake(r)
		}
	}
	at := t.to
	t.to = d.store.memory.end()
	t.done = false
	t.usable = t.usable && t.isWhole(d.store)
	for i := 0; t.usable; i++ {
		c, e := d.store.memory.next(&at)
		if e == nil {
			return
		}
		t.usable = i < maxBatch && t.extend(d.store.origins.of(e), e)
		if t.usable && e.head > 0 {
			t.filters.Match(d.presenter.headOf(c, e).Topic, func(r *Reader) { t.give(r, at) })
		}
		at.Index++
	}
}

// isWhole reports whether the log still has all of the batch, and knows its origins.
func (t *Router) isWhole(s *store) bool {
	if t.from == t.to {
		return true
	}
	first := s.memory.find(t.from.chunk)
	if len(s.memory.chunks)-first != int(s.memory.back-t.from.chunk)+1 || t.from.chunk < middle {
		return false
	}
	return !slices.ContainsFunc(t.runs, func(run originRun) bool { return s.origins.slots[run.origin.Slot] != run.origin })
}

// extend adds a message to its origin's run, and reports whether readers may jump over it.
func (t *Router) extend(o *Origin, e *Entry) bool {
	if o == nil || e.Flags&Late != 0 {
		return false
	}
	for len(t.runOf) <= o.Slot {
		t.runOf = append(t.runOf, 0)
	}
	i := t.runOf[o.Slot]
	if i >= len(t.runs) || t.runs[i].origin != o {
		t.runOf[o.Slot] = len(t.runs)
		t.runs = append(t.runs, originRun{o, e.Seq, e.Published, *e})
		return true
	}
	follows := e.Seq == t.runs[i].last.Seq+1
	t.runs[i].last = *e
	return follows
}

// inStep reports whether r is within the batch, and is owed all the rest of it.
func (t *Router) inStep(r *Reader) bool {
	if t == nil || !t.usable || t.done || len(r.memory.backlog) > 0 || r.files.active || r.bounds.hasEnd {
		return false
	}
	if r.memory.place.Before(t.from) || r.memory.place.Before(r.routing.routedFrom) || !r.memory.place.Before(t.to) {
		return false
	}
	for i := range t.runs {
		run := &t.runs[i]
		if run.origin.Own && !r.Own {
			continue
		}
		m := r.upTo(run.origin)
		if !m.marked && run.first == 1 && m.seq == 0 && r.owed(m, run.begun) { // a new publisher, as reads takes it
			r.loss.PassOver(run.begun)
			m.marked = true
		}
		if !m.marked || m.seq+1 < run.first {
			return false
		}
	}
	return true
}

// readBatch appends what r is shown of the batch, and moves r behind it.
func (d *reading) readBatch(r *Reader, list []Message) []Message {
	t := r.routing.router
	list = slices.Grow(list, len(r.routing.routed)) // append would leave many smaller lists behind
	for _, p := range r.routing.routed {
		c, e := d.store.memory.at(p)
		if o := d.store.origins.of(e); (r.Own || !o.Own) && e.Seq > r.upTo(o).seq {
			r.upTo(o).seq = e.Seq
			list = d.presenter.present(r, list, o, c, e)
		}
	}
	for i := range t.runs {
		run := &t.runs[i]
		if m := r.upTo(run.origin); (r.Own || !run.origin.Own) && m.seq < run.last.Seq {
			m.seq = run.last.Seq
			r.skip(run.origin, &run.last)
		}
	}
	r.memory.place = t.to
	return list
}

// Done says that the log may change from now on.
func (t *Router) Done() {
	t.done = true
	if t.lane != nil {
		t.lane.Done()
	}
}
