package journal

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// With a folder, memory holds only the tail of the log. A chunk leaves it once the files have all of its messages, and cursors
// that come later read those in pages (page.go). The log keeps a message if memory or the files do.

// stored is what a log knows of its folder.
type stored struct {
	catalog *segment.Catalog
	tail    int           // bytes that stay in memory
	since   int64         // runs that ended before have expired
	zero    int64         // when the log started, as the files tell time
	clock   time.Duration // what the TIME of a frame adds to the log's
	unsaved *Unsaved      // the cursor that feeds the files
	moves   int           // grows whenever a cursor's next message may have moved there
	holed   []*Origin     // see Holed

	fetches  []*Fetch      // that the shell has yet to take
	checking *Fetch        // of the segment that is being verified
	checked  string        // the name of the last one
	round    time.Duration // when all were last due for that; 0 in the round of the start
}

// storedOrigin is what it knows of one origin there.
type storedOrigin struct {
	stock     segment.Stock
	left      uint64        // the highest message that has left memory
	leftAt    time.Duration // none of those was published later
	lateUpto  uint64        // the highest that is Late
	hadNoRoom bool          // its history is not to be counted under limitNoRoom again
}

func (s *stored) instant(at int64) time.Duration {
	if at == math.MinInt64 {
		return loss.LongAgo
	}
	return loss.Bounded(time.Duration(at - s.zero))
}

func (s *stored) date(at time.Duration) int64 {
	switch {
	case at <= loss.LongAgo:
		return math.MinInt64
	case at > math.MaxInt64-time.Duration(max(s.zero, 0)):
		return math.MaxInt64
	}
	return s.zero + int64(at)
}

// Stored takes the present catalog of a log that was restored from one. It returns the origins that have lost messages to damage,
// and have holes for them now.
func (g *Log) Stored(c *segment.Catalog) (damaged []*Origin) {
	s := g.stored
	if s == nil || c == s.catalog {
		return nil
	}
	gone := map[*segment.Extent]bool{}
	for _, x := range s.catalog.Extents {
		gone[x] = true
	}
	added := map[wire.Origin][]*segment.Part{}
	reread := map[string]bool{}
	for _, x := range c.Extents {
		if !gone[x] {
			x.AddTo(added)
			reread[x.Name] = true
		}
		delete(gone, x)
	}
	former := map[wire.Origin][]*segment.Part{}
	for _, x := range s.catalog.Extents {
		if gone[x] {
			x.AddTo(former)
		}
	}

	s.catalog = c
	s.moves++
	for o := range g.all {
		if len(added[o.ID])+len(former[o.ID]) > 0 && g.replaceParts(o, former[o.ID], added[o.ID], gone, reread) {
			damaged = append(damaged, o)
		}
	}
	g.shed(s.tail)
	return damaged
}

// replaceParts brings an origin up to date with the catalog, and reports whether its holes have changed.
func (g *Log) replaceParts(o *Origin, former, added []*segment.Part, gone map[*segment.Extent]bool, reread map[string]bool) bool {
	before := o.Changes
	if grown, ok := o.stock.Grow(former, added, g.stored.since); ok {
		o.stock = grown
	} else {
		g.restock(o, added, gone)
		for _, part := range former {
			if reread[part.In.Name] {
				g.openHoles(o, part)
			}
		}
	}
	o.closeHoles()
	return o.Changes != before
}

func (g *Log) restock(o *Origin, added []*segment.Part, gone map[*segment.Extent]bool) {
	hadLast := o.stock.Has(o.Upto)
	o.stock = o.stock.Update(added, gone, g.stored.since)
	if hadLast && !o.stock.Has(o.Upto) {
		g.evidence.Evicted()
	}
}

// expireStored drops the runs that hold nothing published since then. Their files may stay longer.
func (g *Log) expireStored(then time.Duration) {
	s := g.stored
	s.since = s.date(then)
	if s.checking == nil && g.now()-s.round >= verifyEvery {
		s.round = g.now()
		s.checked = ""
		g.verifyNext()
	}
	for o := range g.all {
		if slices.ContainsFunc(o.stock.Runs, func(r segment.Run) bool { return r.Oldest < s.since }) {
			g.restock(o, nil, nil)
		}
	}
}

// openHoles awaits the messages that a segment had, and that are nowhere now.
func (g *Log) openHoles(o *Origin, had *segment.Part) {
	for _, run := range had.Runs {
		if run.Newest < g.stored.since {
			continue
		}
		for first, last := range o.stock.Lacks(run) {
			at := g.stored.instant(run.Newest)
			if above := o.stock.From(last); len(above) > 0 {
				at = min(at, g.stored.instant(above[0].Before))
			}
			last = min(last, o.Upto)
			for _, e := range g.Back(o) {
				if first <= e.Seq && e.Seq <= last {
					o.openHole(e.Seq, last, at)
					last = e.Seq - 1
				}
			}
			o.openHole(first-1, last, at)
		}
	}
}

// openHole adds a hole for messages that the log once had.
func (o *Origin) openHole(low, high uint64, at time.Duration) {
	i := sort.Search(len(o.holes), func(i int) bool { return o.holes[i].Low < high })
	if low < high && (i == len(o.holes) || o.holes[i].High <= low) {
		o.holes = slices.Insert(o.holes, i, Hole{Low: low, High: high, At: at, Awaited: true, Damage: true})
		o.Changes++
	}
}

// shed drops chunks that the files have, until memory holds so many bytes. History goes first.
func (g *Log) shed(bytes int) {
	for i := 0; g.Bytes > bytes && i < len(g.chunks)-1; {
		if g.isStored(g.chunks[i]) {
			g.relink(i)
			g.evict(i)
		} else {
			i++
		}
	}
}

func (g *Log) isStored(c *Chunk) bool {
	u := g.stored.unsaved
	end := c.before.all + uint64(len(c.entries))
	if u == nil || c.number < middle && u.prepended < end || c.number >= middle && u.appended < end {
		return false
	}
	for i := len(c.entries) - 1; i >= 0; i-- {
		e := &c.entries[i]
		if o := g.Of(e); o != nil && !o.stock.Has(e.Seq) {
			return false
		}
	}
	return true
}

// noteLeaving is called for a chunk that leaves memory, and reports whether the files lack some of it.
func (g *Log) noteLeaving(c *Chunk) (lost bool) {
	g.stored.moves++
	for i := range c.entries {
		e := &c.entries[i]
		o := g.Of(e)
		if o == nil {
			continue
		}
		if o.left == 0 || e.Published > o.leftAt {
			o.leftAt = e.Published
		}
		o.left = max(o.left, e.Seq)
		if !o.stock.Has(e.Seq) {
			lost = lost || e.Seq == o.Upto
			g.leaveUnsaved(o, e)
		}
	}
	return lost
}

// tailBytes is how much of the log is sure to be in memory.
func (g *Log) tailBytes() int {
	if g.stored != nil {
		return g.stored.tail
	}
	return g.Limit
}

// nextStored returns the first run in the files that a cursor may have to read there: one that follows a number, and has a
// message since a time.
func (g *Log) nextStored(o *Origin, after uint64, since time.Duration) (segment.Run, bool) {
	if after >= o.left || o.leftAt < since {
		return segment.Run{}, false
	}
	for _, run := range o.stock.From(after + 1) {
		if run.First <= o.left && run.Newest >= g.stored.date(since) {
			run.First = max(run.First, after+1)
			return run, true
		}
	}
	return segment.Run{}, false
}

// inMemory returns the highest message of an origin below a number that memory has, or nil.
func (g *Log) inMemory(o *Origin, below uint64) *Entry {
	for _, e := range g.Back(o) {
		if e.Seq < below {
			return e
		}
	}
	return nil
}

// KeepsBefore reports whether the log keeps a message between a number and e. Of the files, only runs since a time count.
func (g *Log) KeepsBefore(o *Origin, e *Entry, after uint64, since time.Duration) bool {
	if run, ok := g.nextStored(o, after, since); ok && run.First < e.Seq {
		return true
	}
	if e.Flags&paged != 0 {
		before := g.inMemory(o, e.Seq)
		return before != nil && before.Seq > after && before.Published >= since
	}
	_, before := g.At(e.Prev)
	return before != nil && before.Seq > after
}

// keepsLast reports whether the log keeps the last message of an origin.
func (g *Log) keepsLast(o *Origin) bool {
	_, last := g.At(o.Last)
	return last != nil || o.stock.Has(o.Upto)
}

// Runs lists the messages of an origin that the log keeps, the first and the last of each run, in order. Late ones are left out.
func (g *Log) Runs(o *Origin) (runs [][2]uint64) {
	for _, e := range g.Back(o) {
		switch last := len(runs) - 1; {
		case e.Flags&Late != 0:
		case last >= 0 && runs[last][0] == e.Seq+1:
			runs[last][0] = e.Seq
		default:
			runs = append(runs, [2]uint64{e.Seq, e.Seq})
		}
	}
	for _, r := range o.stock.From(o.lateUpto + 1) {
		if first := max(r.First, o.lateUpto+1); first <= o.left {
			runs = append(runs, [2]uint64{first, min(r.Last, o.left)})
		}
	}
	slices.SortFunc(runs, func(a, b [2]uint64) int { return cmp.Compare(a[0], b[0]) })
	joined := runs[:0]
	for _, r := range runs {
		if last := len(joined) - 1; last >= 0 && r[0] <= joined[last][1]+1 {
			joined[last][1] = max(joined[last][1], r[1])
		} else {
			joined = append(joined, r)
		}
	}
	return joined
}

// KeptFrom returns the first message of an origin from a number on that the log keeps, and when the one before it was
// published. That is the one after its mark if it keeps none.
func (g *Log) KeptFrom(o *Origin, seq uint64) (first uint64, before time.Duration) {
	first, before = o.Upto+1, o.Published
	if run, ok := g.nextStored(o, max(seq, 1)-1, loss.LongAgo); ok {
		first, before = run.First, g.stored.instant(run.Before)
	}
	for _, e := range g.Back(o) {
		if e.Seq < seq || first == seq {
			break
		}
		if e.Seq < first {
			first, before = e.Seq, e.Before
		}
	}
	return first, before
}

// hasRoom reports whether the files would keep the messages of a hole. Those that readers wait for get three quarters of the
// limit more, as in memory.
func (g *Log) hasRoom(o *Origin, h *Hole) bool {
	c := g.stored.catalog
	if g.stored.date(h.At) >= c.Horizon {
		return true
	}
	if g.isAwaited(o, h.High, h.At) && c.Weight < 2*c.Limit-c.Limit/spareShare {
		return true
	}
	if h.Awaited && !o.hadNoRoom {
		o.hadNoRoom = true
		g.demand.noRoom += h.High - h.Low
	}
	return false
}

// Size is how many bytes the log has and may have, with its files. It leaves out the last second.
func (g *Log) Size() (bytes, limit int64) {
	if s := g.stored; s != nil {
		return max(s.catalog.Weight, int64(g.Bytes)), s.catalog.Limit
	}
	return int64(g.Bytes), int64(g.Limit)
}

// Count is how many messages the log has, with its files.
func (g *Log) Count() uint64 {
	count := uint64(g.Messages)
	if g.stored == nil {
		return count
	}
	for o := range g.all {
		count += o.stock.Count(1, o.left)
	}
	for _, c := range g.chunks {
		for i := range c.entries {
			e := &c.entries[i]
			if o := g.Of(e); o != nil && e.Seq <= o.left && o.stock.Has(e.Seq) {
				count--
			}
		}
	}
	return count
}
