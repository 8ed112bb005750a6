package journal

import (
	"math"
	"slices"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// With a folder, memory holds only the tail of the log. A chunk leaves it once the files have all of its messages, and cursors
// that come later read those in pages (page.go). The log keeps a message if memory or the files do.

// fileStore is what a log knows of the messages in its data folder. It follows the saver's catalog, says which chunks may leave
// memory, turns messages that are nowhere into holes, and lists the reads for the shell. It opens no file.
//
// Invariant: the stock of each origin is what the catalog has of it, less the runs that have expired.
type fileStore struct {
	memory   *memory        // the chunks, which leave once the files have them
	origins  *originTable   // each origin has its own stock of the files
	evidence *loss.Evidence // is told of messages that the files lose
	demand   *demand        // history that readers wait for gets more room

	catalog       *segment.Catalog // what the files have, as the saver last said
	tail          int              // how many bytes stay in memory although the files have them
	expiredBefore int64            // a run has expired if it ended before this, as the files tell time
	zero          int64            // when the log started, as the files tell time
	frameOffset   time.Duration    // what the TIME of a frame adds to the log's
	unsaved       *Unsaved         // the cursor that feeds the files; nil until it is first used
	moves         int              // grows whenever a cursor's next message may have moved to the files
	holed         []*Origin        // the origins that have got a hole for unsaved messages since Log.Holed was called

	fetches        []*Fetch      // the reads that the shell has yet to take
	verifying      *Fetch        // the read of the segment that is being verified; nil if there is none
	lastVerified   string        // the name of the last segment that was given such a read
	verifyingSince time.Duration // when all segments were last due to be verified; 0 in the round of the start
}

// originInFiles is what a fileStore knows of one origin.
type originInFiles struct {
	stock     segment.Stock // its runs in the files
	left      uint64        // its highest message that has left memory
	leftAt    time.Duration // no message that has left memory was published later
	lateUpto  uint64        // its highest message that is Late
	hadNoRoom bool          // its history is not to be counted under limitNoRoom again
}

// instant converts a time of the files to one of the log.
func (fs *fileStore) instant(at int64) time.Duration {
	if at == math.MinInt64 {
		return loss.LongAgo
	}
	return loss.Bounded(time.Duration(at - fs.zero))
}

// date converts a time of the log to one of the files.
func (fs *fileStore) date(at time.Duration) int64 {
	switch {
	case at <= loss.LongAgo:
		return math.MinInt64
	case at > math.MaxInt64-time.Duration(max(fs.zero, 0)):
		return math.MaxInt64
	}
	return fs.zero + int64(at)
}

// takeCatalog goes on with a new catalog, and returns the origins whose holes have changed.
func (fs *fileStore) takeCatalog(c *segment.Catalog) (damaged []*Origin) {
	gone := map[*segment.Extent]bool{}
	for _, x := range fs.catalog.Extents {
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
	for _, x := range fs.catalog.Extents {
		if gone[x] {
			x.AddTo(former)
		}
	}

	fs.catalog = c
	fs.moves++
	for o := range fs.origins.all {
		if len(added[o.ID])+len(former[o.ID]) > 0 && fs.replaceParts(o, former[o.ID], added[o.ID], gone, reread) {
			damaged = append(damaged, o)
		}
	}
	return damaged
}

// replaceParts brings an origin up to date with the catalog, and reports whether its holes have changed.
func (fs *fileStore) replaceParts(o *Origin, former, added []*segment.Part, gone map[*segment.Extent]bool, reread map[string]bool) bool {
	before := o.Changes
	if grown, ok := o.stock.Grow(former, added, fs.expiredBefore); ok {
		o.stock = grown
	} else {
		fs.restock(o, added, gone)
		for _, part := range former {
			if reread[part.In.Name] {
				fs.openHoles(o, part)
			}
		}
	}
	o.closeHoles()
	return o.Changes != before
}

func (fs *fileStore) restock(o *Origin, added []*segment.Part, gone map[*segment.Extent]bool) {
	hadLast := o.stock.Has(o.Upto)
	o.stock = o.stock.Update(added, gone, fs.expiredBefore)
	if hadLast && !o.stock.Has(o.Upto) {
		fs.evidence.Evicted()
	}
}

// expire drops the runs that hold nothing published since then. Their files may stay longer.
func (fs *fileStore) expire(then time.Duration) {
	fs.expiredBefore = fs.date(then)
	if fs.verifying == nil && fs.evidence.Now()-fs.verifyingSince >= verifyEvery {
		fs.verifyingSince = fs.evidence.Now()
		fs.lastVerified = ""
		fs.verifyNext()
	}
	for o := range fs.origins.all {
		if slices.ContainsFunc(o.stock.Runs, func(r segment.Run) bool { return r.Oldest < fs.expiredBefore }) {
			fs.restock(o, nil, nil)
		}
	}
}

// openHoles awaits the messages that a segment had, and that are nowhere now.
func (fs *fileStore) openHoles(o *Origin, had *segment.Part) {
	for _, run := range had.Runs {
		if run.Newest < fs.expiredBefore {
			continue
		}
		for first, last := range o.stock.Lacks(run) {
			at := fs.instant(run.Newest)
			if above := o.stock.From(last); len(above) > 0 {
				at = min(at, fs.instant(above[0].Before))
			}
			last = min(last, o.Upto)
			for _, e := range fs.memory.messagesOf(o) {
				if first <= e.Seq && e.Seq <= last {
					o.openHole(e.Seq, last, at)
					last = e.Seq - 1
				}
			}
			o.openHole(first-1, last, at)
		}
	}
}

// isStored reports whether the files have all messages of a chunk.
func (fs *fileStore) isStored(c *Chunk) bool {
	u := fs.unsaved
	end := c.before.all + uint64(len(c.entries))
	if u == nil || c.number < middle && u.prepended < end || c.number >= middle && u.appended < end {
		return false
	}
	for i := len(c.entries) - 1; i >= 0; i-- {
		e := &c.entries[i]
		if o := fs.origins.of(e); o != nil && !o.stock.Has(e.Seq) {
			return false
		}
	}
	return true
}

// noteLeaving is called for a chunk that leaves memory, and reports whether the files lack some of it.
func (fs *fileStore) noteLeaving(c *Chunk) (lost bool) {
	fs.moves++
	for i := range c.entries {
		e := &c.entries[i]
		o := fs.origins.of(e)
		if o == nil {
			continue
		}
		if o.left == 0 || e.Published > o.leftAt {
			o.leftAt = e.Published
		}
		o.left = max(o.left, e.Seq)
		if !o.stock.Has(e.Seq) {
			lost = lost || e.Seq == o.Upto
			fs.leaveUnsaved(o, e)
		}
	}
	return lost
}

// hasRoom reports whether the files would keep the messages of a hole. Those that readers wait for get three quarters of the
// limit more, as in memory.
func (fs *fileStore) hasRoom(o *Origin, h *Hole) bool {
	c := fs.catalog
	if fs.date(h.At) >= c.Horizon {
		return true
	}
	if fs.demand.isAwaited(o, h.High, h.At) && c.Weight < 2*c.Limit-c.Limit/spareShare {
		return true
	}
	if h.Awaited && !o.hadNoRoom {
		o.hadNoRoom = true
		fs.demand.noRoom += h.High - h.Low
	}
	return false
}

// mayFill reports whether the files take a message of a hole. Memory may have the one after the hole.
func (fs *fileStore) mayFill(o *Origin, h *Hole, nextInMemory bool) bool {
	keepsNext := nextInMemory || o.stock.Has(h.High+1)
	return (keepsNext || !fs.evidence.HasExpired(h.At)) && fs.hasRoom(o, h)
}
