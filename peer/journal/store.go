package journal

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/internal/loss"
)

// store is the messages that a log keeps, and their origins. It keeps a message if memory or the files do, and answers the
// questions that concern both. It knows no reader.
type store struct {
	memory  memory      // the chunks
	origins originTable // the publishers of the messages
	files   *fileStore  // the messages in the data folder; nil unless older ones are read from there
	custody custody     // which of the messages no other peer may have
}

// nextStored returns the first run in the files that a cursor may have to read there: one that follows a number, and has a
// message since a time.
func (s *store) nextStored(o *Origin, after uint64, since time.Duration) (segment.Run, bool) {
	if after >= o.left || o.leftAt < since {
		return segment.Run{}, false
	}
	for _, run := range o.stock.From(after + 1) {
		if run.First <= o.left && run.Newest >= s.files.date(since) {
			run.First = max(run.First, after+1)
			return run, true
		}
	}
	return segment.Run{}, false
}

// nextInFiles returns the run of the files that comes next for a cursor, unless a message in memory comes before it. The cursor
// passes over those that have one of the flags in skips.
func (s *store) nextInFiles(o *Origin, after uint64, since time.Duration, skips Flags) (segment.Run, bool) {
	run, ok := s.nextStored(o, after, since)
	if ok && run.First > after+1 {
		before := s.memory.highestBelow(o, run.First)
		ok = before == nil || before.Seq <= after || before.Published < since || before.Flags&skips != 0
	}
	run.Last = min(run.Last, o.Upto) // a message with an id is saved before it is published
	return run, ok
}

// inFiles reports whether a cursor has to read some of an origin in the files.
func (s *store) inFiles(o *Origin, after uint64, since time.Duration) bool {
	_, ok := s.nextStored(o, after, since)
	return ok
}

// keepsBefore reports whether a message between a number and e is kept. Of the files, only runs since a time count.
func (s *store) keepsBefore(o *Origin, e *Entry, after uint64, since time.Duration) bool {
	if run, ok := s.nextStored(o, after, since); ok && run.First < e.Seq {
		return true
	}
	if e.Flags&paged != 0 {
		before := s.memory.highestBelow(o, e.Seq)
		return before != nil && before.Seq > after && before.Published >= since
	}
	_, before := s.memory.at(e.Prev)
	return before != nil && before.Seq > after
}

// keepsLast reports whether the log keeps the last message of an origin.
func (s *store) keepsLast(o *Origin) bool {
	_, last := s.memory.at(o.Last)
	return last != nil || o.stock.Has(o.Upto)
}

// runs lists the first and the last message of each run that is kept of an origin, without Late ones.
func (s *store) runs(o *Origin) (runs [][2]uint64) {
	for _, e := range s.memory.messagesOf(o) {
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

// keptFrom returns the first message from a number on that is kept, and when the one before it was published.
func (s *store) keptFrom(o *Origin, seq uint64) (first uint64, before time.Duration) {
	first, before = o.Upto+1, o.Published
	if run, ok := s.nextStored(o, max(seq, 1)-1, loss.LongAgo); ok {
		first, before = run.First, s.files.instant(run.Before)
	}
	for _, e := range s.memory.messagesOf(o) {
		if e.Seq < seq || first == seq {
			break
		}
		if e.Seq < first {
			first, before = e.Seq, e.Before
		}
	}
	return first, before
}

// count is how many messages are kept. One that both memory and the files have counts once.
func (s *store) count() uint64 {
	count := uint64(s.memory.messages)
	if s.files == nil {
		return count
	}
	for o := range s.origins.all {
		count += o.stock.Count(1, o.left)
	}
	for _, c := range s.memory.chunks {
		for i := range c.entries {
			e := &c.entries[i]
			if o := s.origins.of(e); o != nil && e.Seq <= o.left && o.stock.Has(e.Seq) {
				count--
			}
		}
	}
	return count
}

// size is how many bytes are kept and may be. The limit of the files takes the place of memory's.
func (s *store) size(memoryLimit int) (bytes, limit int64) {
	if s.files != nil {
		return max(s.files.catalog.Weight, int64(s.memory.bytes)), s.files.catalog.Limit
	}
	return int64(s.memory.bytes), int64(memoryLimit)
}

// storeView is a store as package loss sees it.
type storeView store

func (s *store) view() *storeView { return (*storeView)(s) }

func (v *storeView) Publisher(id uint64) (loss.Publisher, bool) {
	if o := v.origins.byPublisher[id]; o != nil {
		return o.progress(), true
	}
	return loss.Publisher{}, false
}

func (v *storeView) Publishers(yield func(loss.Publisher) bool) {
	for _, o := range v.origins.slots {
		if o != nil && !yield(o.progress()) {
			return
		}
	}
}

func (v *storeView) HoldsLast(p loss.Publisher) bool {
	o := v.origins.slots[p.Slot]
	return (*store)(v).keepsLast(o) || o.Hole(o.Upto).Awaited
}
