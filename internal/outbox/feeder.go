package outbox

import (
	"slices"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/wire"
)

// Log is a cursor in the peer's log, before the records that the disk has yet to get.
type Log interface {
	// Next fills r with the next record, if there is one. On its way there it passes the messages that have left the log.
	Next(r *segment.Record) (passed Passed, ok bool)
}

// Passed is how far a cursor has come among the peer's own messages.
type Passed struct {
	Own     uint64 // the count of the last own message that the cursor is past
	Evicted uint64 // how many own messages it has passed because they had left the log
}

// Publisher is the peer as the author of messages.
type Publisher struct {
	Name      string
	Next      ID     // of the next message that is published
	Published uint64 // the count of the last message that was published

	Unshared time.Time // see segment.Record
}

// Feeder decides which records go to the disk, and in which order. It belongs to the event loop.
type Feeder struct {
	log           Log
	passed        Passed
	record        segment.Record // reused
	lastPublished time.Time      // of the last own message that the cursor has yielded

	aheadID    ID     // of the last message that was written ahead in its turn
	aheadCount uint64 // the count of that message

	// spared are the messages whose eviction costs no caller anything, since they were written ahead or are copies. They are sorted,
	// and the cursor has yet to pass them.
	spared []Span
}

// NewFeeder returns the feeder of a run that begins now.
func NewFeeder(log Log, now time.Time) Feeder { return Feeder{log: log, lastPublished: now} }

// Feed gives a the records that are new in the log. It reports whether a had no room for all.
func (f *Feeder) Feed(a *Acks, self wire.Origin) (more bool) {
	r := &f.record
	for !a.full() {
		passed, ok := f.log.Next(r)
		if evicted := passed.Evicted - f.passed.Evicted; evicted > 0 {
			f.evict(a, Span{f.passed.Own + 1, min(f.passed.Own+evicted, passed.Own)})
		}
		f.passed = passed
		if !ok {
			break
		}
		if r.Origin == self {
			f.lastPublished = r.Published
		}
		writtenAhead := !r.Note && r.Origin == f.aheadID.Origin && r.Seq <= f.aheadID.Seq
		if !writtenAhead {
			a.Add(r)
		}
	}
	f.spared = slices.Delete(f.spared, 0, len(f.spared)-len(from(f.spared, f.passed.Own+1)))
	a.cover(f.passed.Own)
	return a.full()
}

// evict tells a of messages that have left the log, except for those that are spared.
func (f *Feeder) evict(a *Acks, gone Span) {
	for _, spared := range from(f.spared, gone.First) {
		if spared.First > gone.Last {
			break
		}
		if spared.First > gone.First {
			a.lose(Span{gone.First, spared.First - 1})
		}
		gone.First = spared.Last + 1
	}
	if gone.First <= gone.Last {
		a.lose(gone)
	}
}

// Copied notes that the message with a count is the copy of a value. No caller has sent it, so none gets an error if it is evicted,
// unless the disk is behind by more than maxSpans series of copies.
func (f *Feeder) Copied(count uint64) {
	if len(f.spared) < maxSpans {
		f.spared = Append(f.spared, Span{count, count})
	}
}

// WriteAhead gives a the messages that the loop has taken from q, before they are published. It reports false if earlier
// messages must go first.
//
// A message with a key is synced before any other peer gets it. Otherwise it could reach a neighbor and miss this disk, and
// after a power cut its retry would be a second message.
func (f *Feeder) WriteAhead(a *Acks, q *Queue, self Publisher, now time.Time) bool {
	f.Feed(a, self.Next.Origin)
	inTurn := f.passed.Own == self.Published
	if !inTurn && a.Err() == nil {
		return false
	}
	r := segment.Record{Origin: self.Next.Origin, Name: self.Name, Published: now, Before: f.lastPublished, Local: true, Unshared: self.Unshared}
	if !inTurn {
		r.Before = now
	}
	for i := range q.Taken.Len() {
		m, body := q.Taken.At(i)
		r.Seq = self.Next.Seq + uint64(i)
		r.Body = body
		if m.Kind != Plain {
			q.sealer.Seal(r.Body, r.Seq)
		}
		r.Context = wire.Context{}
		if m.Parent.Valid() {
			r.Context = wire.MessageContext(r.Origin, r.Seq, m.Parent)
		}
		r.Key = q.Taken.popKey(i)
		a.Add(&r)
		r.Before = now
	}
	batch := Span{self.Published + 1, self.Published + uint64(q.Taken.Len())}
	f.spared = Append(f.spared, batch)
	if inTurn { // otherwise the cursor yields them again, in their turn
		f.aheadID = ID{r.Origin, r.Seq}
		f.aheadCount = batch.Last
		a.cover(f.aheadCount)
	}
	return true
}

// Ahead is the count of the last message that was written ahead in its turn. Until it is published, the loop asks [Acks.Hold].
func (f *Feeder) Ahead() uint64 { return f.aheadCount }
