package journal

import (
	"slices"
	"sort"
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// A reader whose next message of some origin has left memory reads pages, until no origin is left there. Then it reads what
// memory has, by time. An origin that ended before a message was published comes before that, wherever the two lie.

// need is where r is in an origin.
func (r *Reader) need(o *Origin) (after uint64, since time.Duration) {
	switch m := r.upTo(o); {
	case o.Own && !r.Own, m.stopped:
		return o.Upto, loss.LongAgo
	case m.marked:
		return m.seq, loss.LongAgo
	default:
		return m.seq, r.loss.SinceFor(o.jumps)
	}
}

// hasInFiles reports whether the files have a message of o that r may read, now or after some in memory.
func (g *Log) hasInFiles(r *Reader, o *Origin) bool {
	after, since := r.need(o)
	run, ok := g.nextStored(o, after, since)
	return ok && run.First <= r.reach(o)
}

// followMoves has r turn to the files if its messages have moved there.
func (g *Log) followMoves(r *Reader) {
	if !r.pages.Moved(g) || r.pages.Open() {
		return
	}
	for o := range g.all {
		if o.left > 0 && g.hasInFiles(r, o) {
			r.backlog = nil
			r.paging = true
			return
		}
	}
}

// plan decides what r reads next of some origins: it asks for a page, or returns messages in memory.
func (g *Log) plan(r *Reader, ready []*Origin) []Place {
	heldAt, held := r.heldAt, r.held
	r.held = false
	r.paging = g.stored != nil && slices.ContainsFunc(ready, func(o *Origin) bool { return g.hasInFiles(r, o) })
	if !r.paging {
		return g.readableByTime(r, ready)
	}
	r.hasPaged = true
	f, inMemory := g.fetchFor(r, ready)
	if len(f.origins) > 0 {
		inMemory = slices.DeleteFunc(inMemory, func(o *Origin) bool { return !held || g.stored.date(o.Published) > heldAt })
	}
	if places := g.readableByTime(r, inMemory); len(places) > 0 {
		r.early = true // the files may have older ones
		return g.beforeFiles(r, inMemory, places)
	}
	r.paging = r.pages.ask(g, f)
	r.memoryFrom = min(g.oldestInMemory(), g.oldestHistory())
	return nil
}

// oldestHistory is when the oldest message of history in memory was published. Origins take turns, so it may lie anywhere in its
// chunk. History leaves memory first, so mostly there is none to look at.
func (g *Log) oldestHistory() time.Duration {
	oldest := loss.Century
	for _, c := range g.chunks[:g.find(middle)] {
		for i := range c.entries {
			oldest = min(oldest, c.entries[i].Published)
		}
	}
	return oldest
}

// beforeFiles cuts a list of places in memory, which is ordered by time, where one of its origins ends that goes on in the files.
// It leaves one place at least, since times may go back a little.
func (g *Log) beforeFiles(r *Reader, origins []*Origin, places []Place) []Place {
	horizon := loss.Century
	for _, o := range origins {
		if g.hasInFiles(r, o) {
			horizon = min(horizon, o.Published)
		}
	}
	for i := 1; i < len(places); i++ {
		if _, e := g.At(places[i]); e.Published > horizon {
			return places[:i]
		}
	}
	return places
}

// fetchFor returns the fetch for the origins whose next message is in the files, and those whose next one is in memory.
func (g *Log) fetchFor(r *Reader, ready []*Origin) (f *Fetch, inMemory []*Origin) {
	s := g.stored
	f = g.newFetch()
	if r.bounded {
		f.query.Until = s.date(r.until)
	}
	if r.selection.filters != nil && !r.selection.raw {
		f.query.Filters = slices.AppendSeq([]wire.Filter{}, r.selection.eachFilter)
	}
	for _, o := range ready {
		after, since := r.need(o)
		reach := r.reach(o)
		if run, ok := g.nextInFiles(o, after, since); ok && run.First <= reach {
			w := f.want(o, run.First, min(run.Last, reach))
			w.Since = s.date(since)
			w.Ends = s.date(o.Published)
			w.Continues = run.Last < reach
		} else if e := g.inMemory(o, reach+1); e != nil && e.Seq > after && e.Published >= since {
			inMemory = append(inMemory, o)
			f.query.Horizon = min(f.query.Horizon, s.date(o.Published))
		}
	}
	return f, inMemory
}

// nextPaged returns the next message of the reader's page; nil at its end.
func (g *Log) nextPaged(r *Reader) (*Chunk, *Entry) {
	for f := r.pages.fetch; ; {
		c, e, s := r.pages.take(g)
		if e == nil {
			if f != nil && f.done {
				r.held = f.outcome.Next > f.query.Horizon
				r.heldAt = f.outcome.Next
			}
			r.early = false
			return nil, nil
		}
		o := g.Of(e)
		if o == nil {
			continue
		}
		g.skipOlderInMemory(r, o, s.first)
		switch s.kind {
		case spanStop:
			g.reads(r, o, e)
		case spanPassed:
			g.passOver(r, o, *e, s.first)
		default:
			r.early = s.kind == spanEarly || e.Published > r.memoryFrom
			return c, e
		}
	}
}

// skipOlderInMemory moves r behind the messages below a number that memory has, if those lie before its time. Otherwise they would
// count as missed together with a hole that follows them.
func (g *Log) skipOlderInMemory(r *Reader, o *Origin, below uint64) {
	m := r.upTo(o)
	if m.marked || below <= m.seq+1 {
		return
	}
	if e := g.inMemory(o, below); e != nil && !r.owed(m, e.Published) {
		g.reads(r, o, e)
	}
}

// passOver moves r over the messages from a number up to e, as if they were one.
func (g *Log) passOver(r *Reader, o *Origin, e Entry, first uint64) {
	last := e.Seq
	e.Seq = first
	owed := g.reads(r, o, &e)
	if m := r.upTo(o); m.seq == first {
		m.seq = last
		e.Seq = last
		if owed {
			r.skip(o, &e)
		}
	}
}

// unreadInFiles is Unread for a reader of pages.
func (g *Log) unreadInFiles(r *Reader) (count uint64) {
	for o := range g.all {
		after, since := r.need(o)
		if run, ok := g.nextStored(o, after, since); ok {
			count += o.stock.Count(run.First, o.left) + o.Upto - o.left
		} else if o.Published >= since {
			count += o.Upto - min(max(after, o.left), o.Upto)
		}
	}
	return count + g.unreadHistory(r)
}

// unreadHistory counts the history in memory that r has yet to read, and that neither the files nor the numbers above them cover.
func (g *Log) unreadHistory(r *Reader) (count uint64) {
	for _, c := range g.chunks[:g.find(middle)] {
		for i := range c.entries {
			e := &c.entries[i]
			o := g.Of(e)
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

// EarlierStored is a step of [Log.Earlier] for the files. It returns what a fetch has brought, the newest first, and the next fetch
// or nil. The first call has no fetch. The caller runs them.
func (g *Log) EarlierStored(m *Message, filter wire.Filter, ran *Fetch) (list []Message, next *Fetch) {
	o := g.byPublisher[Publisher(m.Origin)]
	if o == nil || ran != nil && ran.outcome.Bad != nil {
		return nil, nil
	}
	upto := min(m.Seq-1, o.left)
	for i := 0; ran != nil && i < len(ran.spans); i++ {
		upto = ran.spans[i].first - 1
		if ran.spans[i].kind < spanPassed {
			list = g.appendMatch(list, o, &ran.chunk, &ran.chunk.entries[i], filter)
		}
	}
	runs := o.stock.Runs
	begun := sort.Search(len(runs), func(i int) bool { return runs[i].First > upto })
	if begun == 0 {
		return list, nil
	}
	run := runs[begun-1] // it may end below upto: at a hole, or at history that is not saved yet
	next = g.newFetch()
	next.query.Backward = true
	next.query.Filters = []wire.Filter{filter}
	next.want(o, min(upto, run.Last), run.First)
	return list, next
}

// skipOlderRuns moves r behind the runs in the files that lie before its time, as it would pass them in memory.
func (r *Reader) skipOlderRuns(m *readUpTo, below uint64) {
	for _, run := range m.origin.stock.From(m.seq + 1) {
		if run.Last <= below && !r.owed(m, time.Duration(run.Newest-r.started.UnixNano())) {
			m.seq = run.Last
		}
	}
}
