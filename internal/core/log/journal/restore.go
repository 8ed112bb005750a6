package journal

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/loss"
	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// Restored counts what [Log.Restore] did with the records on disk. Duplicate records are not
// counted.
type Restored struct {
	Messages   int // messages that are now in the log
	Publishers int // publishers whose messages were added to the log
	Holes      int // missing ranges between two messages of the same publisher
	Expired    int // messages older than the retention time
	Evicted    int // messages for which the log had no room
	Forgotten  int // messages of the oldest publishers, for which the table of origins had no room
}

// Table gives [Log.Restore] access to the caller's table of origins.
type Table struct {
	Room  int                                         // how many more origins the table can contain
	Meet  func(id wire.Origin, name string) *Origin   // creates an origin, and passes it to Log.Meet
	Clock func(published time.Duration) time.Duration // converts a time since the start to a frame's TIME field
}

// restoredHops is the hop count given to a restored message, because records do not store the real
// count.
const restoredHops = 1

// Restore fills a new log with the records in s, and resets s. Call it before the log has readers
// or neighbors. Afterward, [Log.Saves] returns true.
//
// The messages are appended in order of publication, so chunks expire as they would have without
// the restart. Missing sequence numbers become holes.
func (g *Log) Restore(s *Saved, table Table) (did Restored) {
	restore := g.restoreAll
	if s.catalog != nil {
		restore = g.restoreStored
	}
	g.values.table.Restore(func() { did = restore(s, table) })
	return did
}

func (g *Log) restoreAll(s *Saved, table Table) Restored {
	var did Restored
	newest := timing.LongAgo
	for _, run := range s.runs {
		run.order(g.clock.started)
		newest = max(newest, run.last().published)
	}
	g.evidence.Restore(g.store.view(), loss.Saved{
		Record: s.note.Body, HasRecord: s.note.Note, Written: s.note.Published, Newest: newest, Damaged: s.Damaged,
	})
	g.store.origins.allowSavedSplits()
	g.values.restore(&s.values)
	runs := g.dropExpired(s, &did)
	runs = g.dropExcessOrigins(s, runs, table.Room, &did)
	total := 0
	for _, run := range runs {
		run.origin = table.Meet(run.id, run.name)
		run.origin.restored = true
		total += len(run.messages)
		s.acquire(run.messages)
	}
	for h := newByNextMessage(runs); len(h) > 0; {
		run, m := h.take()
		g.restore(s, run.origin, m, table.Clock(m.published))
		if free := s.release(m); cap(free) == chunkMax && g.Limit/chunkShare >= chunkMax {
			g.store.memory.addSpare(free)
		}
	}
	for _, run := range runs {
		did.Holes += g.arrangeHoles(run.origin)
		run.origin.claim.Restore(run.origin.Upto)
	}
	did.Messages = g.Messages()
	did.Publishers = len(runs)
	did.Evicted = s.dropped + total - g.Messages()
	g.store.memory.finishRestore()
	*s = Saved{}
	return did
}

// leaveOut handles saved messages of one origin that are not added to the log. It still offers
// their values to the table.
func (g *Log) leaveOut(s *Saved, run *savedRun, messages []runMessage) {
	for _, m := range messages {
		a := values.Arrival{Origin: run.id, Seq: m.seq, Name: run.name, Published: m.published, Context: s.context(&m)}
		g.values.offerUnkept(&a, s.body(&m))
	}
	// If all messages of the publisher are left out, readers will see no jump in sequence numbers,
	// so record the loss explicitly. Do not record the messages as received, though. They may only
	// seem expired because this peer's clock is ahead, and then they should still be fetched from
	// neighbors.
	if len(messages) == len(run.messages) {
		g.evidence.Gone(g.store.view(), Publisher(run.id), run.last().seq, run.last().published)
	}
}

// dropExpired removes the expired messages from s, and returns the publishers that still have
// messages.
func (g *Log) dropExpired(s *Saved, did *Restored) []*savedRun {
	return slices.DeleteFunc(s.runs, func(run *savedRun) bool {
		n := sort.Search(len(run.messages), func(i int) bool { return !g.evidence.HasExpired(run.messages[i].published) })
		g.leaveOut(s, run, run.messages[:n])
		did.Expired += n
		run.messages = run.messages[n:]
		return len(run.messages) == 0
	})
}

// dropExcessOrigins limits the number of publishers to room, and returns those that remain.
// For each of the others, the log remembers only the last sequence number.
func (g *Log) dropExcessOrigins(s *Saved, runs []*savedRun, room int, did *Restored) []*savedRun {
	slices.SortFunc(runs, func(a, b *savedRun) int {
		return cmp.Or(cmp.Compare(a.last().published, b.last().published), cmp.Compare(a.id, b.id))
	})
	kept, excess := splitExcess(runs, room)
	for _, run := range excess {
		g.leaveOut(s, run, run.messages)
		did.Forgotten += len(run.messages)
		o := &Origin{ID: run.id}
		g.Meet(o)
		o.Upto = run.last().seq
		o.Published = run.last().published
		g.Forget(o)
	}
	return kept
}

// restore appends a saved message to the log. It leaves o.holes in ascending order, which
// arrangeHoles later reverses.
func (g *Log) restore(s *Saved, o *Origin, m *runMessage, at time.Duration) {
	msg := wire.Msg{Time: at, Hops: restoredHops + 1, Number: o.Slot, Seq: m.seq, Context: s.context(m), Body: s.body(m)}
	low := o.Upto
	g.Append(o, Entry{Published: m.published, Before: m.before, Hops: restoredHops}, &msg, m.published)
	if low > 0 && m.seq > low+1 {
		o.holes = append(o.holes, Hole{Low: low, High: m.seq - 1, At: m.before, Awaited: true, next: o.Last})
		o.Changes++
	}
}

// arrangeHoles cleans up the missing ranges (holes) of a restored origin. It drops a hole if the
// hole has expired, or if the message after it was evicted. It returns the number of remaining
// holes that lie between two messages.
//
// Restored holes do not count toward maxSplits, because the number of saved records already bounds
// them.
func (g *Log) arrangeHoles(o *Origin) int {
	o.holes = slices.DeleteFunc(o.holes, func(h Hole) bool {
		_, next := g.store.memory.at(h.next)
		return next == nil || g.evidence.HasExpired(h.At)
	})
	slices.Reverse(o.holes)
	if o.Hole(1).High > 0 {
		return len(o.holes) - 1
	}
	return len(o.holes)
}
