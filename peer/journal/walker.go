package journal

import (
	"math"
	"slices"

	"hearsay/peer/internal/loss"
	"hearsay/peer/planted"
)

// walker moves readers through a store: it finds the next message that a reader has to look at, decides whether the reader takes
// it now, and counts what the reader misses. It shows nothing. walker_files.go has its way through the files.
//
// Invariant: a reader takes no message while it is owed an earlier one of that origin that is kept, or awaited and not Stalled.
type walker struct {
	store    *store         // the messages
	evidence *loss.Evidence // says whether the peer has a disk
	demand   *demand        // is told what readers have yet to get
}

// leave ends a Read.
func (w *walker) leave(r *Reader) {
	r.export()
	w.demand.look(r.memory.slowest())
}

// next moves r behind the next message that it has to look at, and returns that; nil if there is none for now.
func (w *walker) next(r *Reader) (*Chunk, *Entry) {
	if r.memory.place == (Place{}) && w.evidence.Saves() { // it catches up by time, and not in the order of the log
		r.files.active = true
	}
	for {
		for len(r.memory.backlog) > 0 {
			if c, e := w.store.memory.at(r.memory.popBacklog()); e != nil {
				return c, e
			}
		}
		if r.files.active {
			if c, e := w.nextPaged(r); e != nil || r.files.pages.Open() {
				return c, e
			}
			r.memory.jumpTo(w.store.memory.end(), w.demand.settles)
			w.lookBack(r)
			continue
		}
		if c, e := w.store.memory.next(&r.memory.place); e != nil {
			if r.memory.place.Index == 0 {
				w.countMissed(r)
			}
			r.memory.place.Index++
			return c, e
		}
		if r.memory.place == (Place{}) { // history comes newest first, so it is left to lookBack
			r.memory.place = w.store.memory.end()
		}
		w.lookBack(r)
		if len(r.memory.backlog) == 0 && !r.files.active {
			if r.memory.uncounted {
				w.countMissed(r)
			}
			return nil, nil
		}
	}
}

// reads reports whether r reads a message of o now, and moves r accordingly: it counts what r has missed before the message, and
// then moves r behind it. r stays before a message that must wait for earlier ones, and may be offered it again. A message that
// was published after the reader's end stops the origin.
func (w *walker) reads(r *Reader, o *Origin, e *Entry) bool {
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
		if after, since := r.need(o); w.store.keepsBefore(o, e, after, since) || o.holdsUp(o.Hole(e.Seq-1)) {
			r.memory.heldBack = true
			return false
		}
	}
	if r.bounds.endsBefore(e.guess()) {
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

// countMissed counts what r has not read of origins whose last message is gone, once r has read the earlier ones that are kept.
func (w *walker) countMissed(r *Reader) {
	r.memory.uncounted = false
	for o := range w.store.origins.all {
		if w.store.keepsLast(o) || o.Upto == 0 || o.Own && !r.Own || r.upTo(o).stopped {
			continue
		}
		m := r.upTo(o)
		after, since := r.need(o)
		filesHave := w.store.inFiles(o, after, since) || r.files.pages.Open() || o.holdsUp(o.Hole(o.Upto))
		if _, e := w.store.memory.at(o.newest); filesHave || e != nil && e.Seq > m.seq && r.owed(m, e.Published) {
			r.memory.uncounted = true
			continue
		}
		r.miss(m, o.Upto, o.Published)
	}
}

// lookBack fills the backlog of r, which is at the end of the log, if history has brought messages that r is owed. While more
// is coming, it does so only when r has all that it waited for. So r reads history in the order of the log.
func (w *walker) lookBack(r *Reader) {
	due, settled := r.memory.beginLookBack(w.demand.settles, w.store.memory.prepended)
	if !due {
		return
	}
	var ready []*Origin
	for o := range w.store.origins.all {
		if m := r.upTo(o); !m.marked && m.seq < o.Upto && (!o.Own || r.Own) {
			r.loss.PassOver(o.Published)
		}
		if r.expectsHistoryOf(o) {
			w.await(r, o)
		}
		if m := r.upTo(o); m.seq < o.Upto && (!o.Own || r.Own) && !m.stopped && r.owed(m, o.Published) {
			limit := r.readableUpTo(o)
			r.memory.heldBack = r.memory.heldBack || limit < o.Upto
			if limit > m.seq {
				ready = append(ready, o)
			}
		}
	}
	if r.memory.heldBack && !settled {
		return
	}
	r.memory.awaitsHistory = r.loss.FromPast && r.expectsHistory(&w.store.origins)
	if w.evidence.Saves() {
		r.memory.backlog = w.plan(r, ready)
	} else {
		r.memory.backlog = w.readableByPlace(r, ready)
	}
	w.countMissed(r)
}

// await notes that r waits for history of an origin.
func (w *walker) await(r *Reader, o *Origin) {
	m := r.upTo(o)
	since := r.sinceFor(o)
	if m.marked {
		since = math.MinInt64
	}
	w.demand.await(o, m.seq, since)
}

// readableByPlace lists what r may read next of some origins, in the order of the log where it can.
func (w *walker) readableByPlace(r *Reader, origins []*Origin) (places []Place) {
	var mixed []Place // of origins whose messages do not lie in order, since some have filled a hole
	for _, o := range origins {
		if list := w.readable(r, o); slices.IsSortedFunc(list, Place.compare) {
			places = append(places, list...)
		} else {
			mixed = append(mixed, list...)
		}
	}
	slices.SortFunc(places, Place.compare)
	return append(places, mixed...)
}

// readable lists the messages of o that r may read next, in their order.
func (w *walker) readable(r *Reader, o *Origin) (list []Place) {
	m, limit := r.upTo(o), r.readableUpTo(o)
	for p, e := range w.store.memory.messagesOf(o) {
		if e.Seq > limit {
			continue
		}
		if e.Seq <= m.seq && w.store.files != nil {
			break
		}
		if list = append(list, p); e.Seq <= m.seq+1 || !r.owed(m, e.Before) {
			break
		}
	}
	slices.Reverse(list)
	return list
}
