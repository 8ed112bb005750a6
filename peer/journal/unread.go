package journal

// unread is how many messages wait for r.
func (w *walker) unread(r *Reader) uint64 {
	if r.loss.Waits() {
		return 0
	}
	r.loss.ReportLosses(w.evidence, w.store.view(), r.view())
	r.export()
	w.followMoves(r)
	if r.files.active {
		return w.unreadInFiles(r)
	}
	n := uint64(len(r.memory.backlog))
	for o := range w.store.origins.all {
		if limit := r.readableUpTo(o); limit < o.Upto {
			n += w.store.memory.countHeldBack(o, limit, r.memory.place)
		}
	}
	for _, c := range w.store.memory.chunks[w.store.memory.find(r.memory.place.chunk):] {
		n += uint64(c.countFrom(r.memory.place, r.Own))
	}
	return n
}

// heldBack is a count of the messages of one origin that a cursor has passed, and that wait for history before them. To count
// them takes a walk. Readers that wait for the same history are all at the end of the log, so they share one.
type heldBack struct {
	question heldBackQuestion
	count    uint64
}

// heldBackQuestion is all that such a count depends on.
type heldBackQuestion struct {
	limit   uint64 // the last message that the reader may read
	cursor  Place  // the reader's place
	added   uint64 // how many messages the log has taken
	evicted uint64 // how many bytes have left the log
}

// countHeldBack is how many messages of o lie before a cursor, and have a number above limit.
func (mem *memory) countHeldBack(o *Origin, limit uint64, cursor Place) uint64 {
	question := heldBackQuestion{limit, cursor, mem.appended.all + uint64(mem.prepended), mem.evictedBytes}
	if o.heldBack != nil && o.heldBack.question == question {
		return o.heldBack.count
	}
	var count uint64
	for p, e := range mem.messagesOf(o) {
		if e.Seq <= limit {
			break
		}
		if p.Before(cursor) {
			count++
		}
	}
	o.heldBack = &heldBack{question, count}
	return count
}

// unreadInFiles is unread for a reader of pages.
func (w *walker) unreadInFiles(r *Reader) (count uint64) {
	for o := range w.store.origins.all {
		after, since := r.need(o)
		if run, ok := w.store.nextStored(o, after, since); ok {
			count += o.stock.Count(run.First, o.left) + o.Upto - o.left
		} else if o.Published >= since {
			count += o.Upto - min(max(after, o.left), o.Upto)
		}
	}
	return count + w.unreadHistory(r)
}

// unreadHistory counts the history in memory that r has yet to read, and that neither the files nor the numbers above them cover.
func (w *walker) unreadHistory(r *Reader) (count uint64) {
	for _, c := range w.store.memory.chunks[:w.store.memory.find(middle)] {
		for i := range c.entries {
			e := &c.entries[i]
			o := w.store.origins.of(e)
			if o == nil || e.Seq > o.left {
				continue
			}
			after, since := r.need(o)
			if e.Seq > after && e.Published >= since && !o.stock.Has(e.Seq) {
				count++
			}
		}
	}
	return count
}
