package journal

import (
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
	memory   *memory        // the chunks, which leave once the files have them
	origins  *originTable   // each origin has its own stock of the files
	evidence *loss.Evidence // is told of messages that the files lose
	demand   *demand        // history that readers wait for gets more room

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

// takeCatalog goes on with a new catalog, and returns the origins whose holes have changed.
func (s *stored) takeCatalog(c *segment.Catalog) (damaged []*Origin) {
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
	for o := range s.origins.all {
		if len(added[o.ID])+len(former[o.ID]) > 0 && s.replaceParts(o, former[o.ID], added[o.ID], gone, reread) {
			damaged = append(damaged, o)
		}
	}
	return damaged
}

// replaceParts brings an origin up to date with the catalog, and reports whether its holes have changed.
func (s *stored) replaceParts(o *Origin, former, added []*segment.Part, gone map[*segment.Extent]bool, reread map[string]bool) bool {
	before := o.Changes
	if grown, ok := o.stock.Grow(former, added, s.since); ok {
		o.stock = grown
	} else {
		s.restock(o, added, gone)
		for _, part := range former {
			if reread[part.In.Name] {
				s.openHoles(o, part)
			}
		}
	}
	o.closeHoles()
	return o.Changes != before
}

func (s *stored) restock(o *Origin, added []*segment.Part, gone map[*segment.Extent]bool) {
	hadLast := o.stock.Has(o.Upto)
	o.stock = o.stock.Update(added, gone, s.since)
	if hadLast && !o.stock.Has(o.Upto) {
		s.evidence.Evicted()
	}
}

// expire drops the runs that hold nothing published since then. Their files may stay longer.
func (s *stored) expire(then time.Duration) {
	s.since = s.date(then)
	if s.checking == nil && s.evidence.Now()-s.round >= verifyEvery {
		s.round = s.evidence.Now()
		s.checked = ""
		s.verifyNext()
	}
	for o := range s.origins.all {
		if slices.ContainsFunc(o.stock.Runs, func(r segment.Run) bool { return r.Oldest < s.since }) {
			s.restock(o, nil, nil)
		}
	}
}

// openHoles awaits the messages that a segment had, and that are nowhere now.
func (s *stored) openHoles(o *Origin, had *segment.Part) {
	for _, run := range had.Runs {
		if run.Newest < s.since {
			continue
		}
		for first, last := range o.stock.Lacks(run) {
			at := s.instant(run.Newest)
			if above := o.stock.From(last); len(above) > 0 {
				at = min(at, s.instant(above[0].Before))
			}
			last = min(last, o.Upto)
			for _, e := range s.memory.messagesOf(o) {
				if first <= e.Seq && e.Seq <= last {
					o.openHole(e.Seq, last, at)
					last = e.Seq - 1
				}
			}
			o.openHole(first-1, last, at)
		}
	}
}

func (s *stored) isStored(c *Chunk) bool {
	u := s.unsaved
	end := c.before.all + uint64(len(c.entries))
	if u == nil || c.number < middle && u.prepended < end || c.number >= middle && u.appended < end {
		return false
	}
	for i := len(c.entries) - 1; i >= 0; i-- {
		e := &c.entries[i]
		if o := s.origins.of(e); o != nil && !o.stock.Has(e.Seq) {
			return false
		}
	}
	return true
}

// noteLeaving is called for a chunk that leaves memory, and reports whether the files lack some of it.
func (s *stored) noteLeaving(c *Chunk) (lost bool) {
	s.moves++
	for i := range c.entries {
		e := &c.entries[i]
		o := s.origins.of(e)
		if o == nil {
			continue
		}
		if o.left == 0 || e.Published > o.leftAt {
			o.leftAt = e.Published
		}
		o.left = max(o.left, e.Seq)
		if !o.stock.Has(e.Seq) {
			lost = lost || e.Seq == o.Upto
			s.leaveUnsaved(o, e)
		}
	}
	return lost
}

// hasRoom reports whether the files would keep the messages of a hole. Those that readers wait for get three quarters of the
// limit more, as in memory.
func (s *stored) hasRoom(o *Origin, h *Hole) bool {
	c := s.catalog
	if s.date(h.At) >= c.Horizon {
		return true
	}
	if s.demand.isAwaited(o, h.High, h.At) && c.Weight < 2*c.Limit-c.Limit/spareShare {
		return true
	}
	if h.Awaited && !o.hadNoRoom {
		o.hadNoRoom = true
		s.demand.noRoom += h.High - h.Low
	}
	return false
}

// mayFill reports whether the files take a message of a hole. Memory may have the one after the hole.
func (s *stored) mayFill(o *Origin, h *Hole, nextInMemory bool) bool {
	keepsNext := nextInMemory || o.stock.Has(h.High+1)
	return (keepsNext || !s.evidence.HasExpired(h.At)) && s.hasRoom(o, h)
}

// openHole adds a hole for messages that the log once had.
func (o *Origin) openHole(low, high uint64, at time.Duration) {
	i := sort.Search(len(o.holes), func(i int) bool { return o.holes[i].Low < high })
	if low < high && (i == len(o.holes) || o.holes[i].High <= low) {
		o.holes = slices.Insert(o.holes, i, Hole{Low: low, High: high, At: at, Awaited: true, Damage: true})
		o.Changes++
	}
}
