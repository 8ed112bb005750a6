package journal

// Unread is how many messages wait for r. It counts them by chunks, so a long backlog costs little.
func (g *Log) Unread(r *Reader) uint64 {
	if r.loss.Waits() {
		return 0
	}
	r.loss.ReportLosses(&g.evidence, g.view(), r.view())
	r.export()
	if g.followMoves(r); r.paging {
		return g.unreadInFiles(r)
	}
	n := uint64(len(r.backlog))
	for o := range g.all {
		if reach := r.reach(o); reach < o.Upto {
			n += g.countHeldBack(o, reach, r.at)
		}
	}
	for _, c := range g.chunks[g.find(r.at.chunk):] {
		n += uint64(c.countFrom(r.at, r.Own))
	}
	return n
}

// countFrom is how many of the chunk's messages lie at p or after it. Those that were published here count only with own.
func (c *Chunk) countFrom(p Place, own bool) int {
	first, end := c.bounds()
	if !p.Before(end) {
		return 0
	}
	if p.Before(first) {
		p = first
	}
	n := int(end.Index - p.Index)
	switch {
	case own || c.own == 0:
		return n
	case p == first:
		return n - c.own
	}
	for ; p != end; p.Index++ {
		if c.entry(p).Flags&Own != 0 {
			n--
		}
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
	reach          uint64
	cursor         Place
	added, evicted uint64 // of the log
}

// countHeldBack is how many messages of o lie before a cursor, and have a number above reach.
func (g *Log) countHeldBack(o *Origin, reach uint64, cursor Place) uint64 {
	question := heldBackQuestion{reach, cursor, g.appends.all + uint64(g.prepended), g.evicted}
	if o.heldBack != nil && o.heldBack.question == question {
		return o.heldBack.count
	}
	var count uint64
	for p, e := range g.Back(o) {
		if e.Seq <= reach {
			break
		}
		if p.Before(cursor) {
			count++
		}
	}
	o.heldBack = &heldBack{question, count}
	return count
}
