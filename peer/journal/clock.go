package journal

import (
	"slices"
	"time"

	"hearsay/peer/wire"
)

// clock counts the time since some peer started. Neighbors pass it on, so it outlives that peer, and it ends only when all
// peers stop. A position names a clock and a reading. A peer that knows the clock thus knows two things, whatever the wall
// clocks say: when that was, and that a chain of linked peers leads from then to now.
type clock struct {
	id   uint64        // the Publisher of that peer's first origin
	zero time.Duration // when it began
	used time.Duration // when a position last referred to it, as far as is known
}

// clocks are those that a peer knows.
type clocks struct {
	oldest clock   // new positions refer to it
	used   []clock // earlier positions may refer to these

	dormant []clock // from a disk that has been off for longer than the retention; neighbors are not told of them
}

const (
	// maxClocks is how many used clocks are known. At the limit the one that was used longest ago is forgotten, and a reader
	// that resumes from a position with it is told of a gap. Most positions refer to the oldest clock, which stays.
	maxClocks = 64
	// clockTolerance is how much two peers' readings may differ before one is corrected.
	clockTolerance = 20 * time.Millisecond
)

func (c clock) fact(kind wire.NoteKind) fact {
	return fact{kind: kind, subject: c.id, at: c.zero, then: c.used}
}

func (cs *clocks) index(id uint64) int {
	return slices.IndexFunc(cs.used, func(c clock) bool { return c.id == id })
}

// find returns the clock with an ID, and whether it is known.
func (cs *clocks) find(id uint64) (clock, bool) {
	if c, ok := cs.shared(id); ok {
		return c, true
	}
	if i := slices.IndexFunc(cs.dormant, func(c clock) bool { return c.id == id }); i >= 0 {
		return cs.dormant[i], true
	}
	return clock{}, false
}

// shared is find for the clocks that neighbors are told of.
func (cs *clocks) shared(id uint64) (clock, bool) {
	if id == cs.oldest.id {
		return cs.oldest, id != 0
	}
	if i := cs.index(id); i >= 0 {
		return cs.used[i], true
	}
	return clock{}, false
}

// learnClock takes a neighbor's oldest clock. Of two readings the higher one wins, since a note only loses time on its way.
func (mem *memory) learnClock(c clock) {
	cs := &mem.clocks
	switch {
	case c.id == 0:
	case c.id == cs.oldest.id:
		if c.zero < cs.oldest.zero-clockTolerance {
			cs.oldest.zero = c.zero
		}
	case c.zero < cs.oldest.zero:
		if i := cs.index(cs.oldest.id); i >= 0 {
			cs.used[i] = clock{cs.oldest.id, cs.oldest.zero, mem.now}
		}
		cs.oldest = c
		mem.share(c.fact(wire.NoteClock))
	}
}

// useClock returns the clock for a new position, and sees to it that the mesh remembers it.
func (mem *memory) useClock() clock {
	c := mem.clocks.oldest
	if mem.joined && mem.clocks.index(c.id) < 0 {
		c.used = mem.now
		mem.keepClock(c)
		mem.reviewIn(0) // the reader may resume at a neighbor at once
	}
	return c
}

// keepClock remembers a clock to which a position refers.
func (mem *memory) keepClock(c clock) {
	cs := &mem.clocks
	if i := cs.index(c.id); i >= 0 {
		cs.used[i].zero = min(cs.used[i].zero, c.zero)
		cs.used[i].used = max(cs.used[i].used, c.used)
		return
	}
	if len(cs.used) == maxClocks {
		stalest := cs.stalest()
		if c.id != cs.oldest.id && c.used <= cs.used[stalest].used {
			return
		}
		cs.used = slices.Delete(cs.used, stalest, stalest+1)
	}
	cs.used = append(cs.used, c)
	mem.share(c.fact(wire.NoteUsed))
}

// stalest is the index of the clock that was used longest ago, other than the oldest.
func (cs *clocks) stalest() int {
	pick := -1
	for i, c := range cs.used {
		if c.id != cs.oldest.id && (pick < 0 || c.used < cs.used[pick].used) {
			pick = i
		}
	}
	return pick
}
