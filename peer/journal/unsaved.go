package journal

import (
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// Unsaved is the cursor that feeds a disk. It yields every message that enters the log after the restore, at either end and in
// the order in which they came. Unlike a [Reader] it waits at no hole.
type Unsaved struct {
	Evicted    uint64 // messages that left the log before the cursor came to them
	Own        uint64 // messages of this peer that the cursor is past
	OwnEvicted uint64 // of these, how many it did not yield

	at       Place  // of the next new message
	appended uint64 // how many new messages lie before that

	front     Place  // the chunk of the next message of history, and its index in the order in which they came
	prepended uint64 // how many messages of history came before that

	notes loss.Recorder
}

// nextMessage fills r with the next message to save, and reports whether there is one. The log's times count from started.
func (u *Unsaved) nextMessage(s *store, started time.Time, r *Record) bool {
	for {
		c, e := u.nextAppended(&s.memory)
		if e == nil {
			c, e = u.nextPrepended(&s.memory)
		}
		if e == nil {
			return false
		}
		o := s.origins.of(e)
		if o == nil {
			u.Evicted++
			if e.Flags&Own != 0 {
				u.OwnEvicted++
			}
			continue
		}
		*r = Record{
			Origin: o.ID, Name: o.Name, Seq: e.Seq, Published: started.Add(e.Published), Before: started.Add(loss.Bounded(e.Before)),
			Body: c.Text(e), Late: e.Flags&HeldBack != 0, Held: e.Held, Local: o.Local,
		}
		if r.Local {
			r.Unshared = started.Add(s.custody.unshared)
		}
		if e.Flags&Traced != 0 {
			r.Context = wire.MsgContext(c.Frame(e))
		}
		u.notes.SavedMessage()
		return true
	}
}

// nextAppended moves u behind the next new message, and returns that; nil if there is none.
func (u *Unsaved) nextAppended(mem *memory) (*Chunk, *Entry) {
	if u.appended == mem.appended.all {
		return nil, nil
	}
	c, e := mem.next(&u.at)
	if e == nil {
		u.skipTo(mem.appended)
		return nil, nil
	}
	if u.at.Index == 0 {
		u.skipTo(c.before)
	}
	u.at.Index++
	u.appended++
	if e.Flags&Own != 0 {
		u.Own++
	}
	return c, e
}

// skipTo counts the new messages before a point as evicted, if u has not passed them.
func (u *Unsaved) skipTo(t tally) {
	u.Evicted += t.all - u.appended
	u.OwnEvicted += t.own - u.Own
	u.appended = t.all
	u.Own = t.own
}

// nextPrepended is nextAppended for history.
func (u *Unsaved) nextPrepended(mem *memory) (*Chunk, *Entry) {
	if u.prepended == uint64(mem.prepended) {
		return nil, nil
	}
	for i := mem.find(u.front.chunk+1) - 1; i >= 0; i-- {
		c := mem.chunks[i]
		if c.number != u.front.chunk {
			u.front = Place{c.number, 0}
			u.Evicted += c.before.all - u.prepended
			u.prepended = c.before.all
		}
		if int(u.front.Index) < len(c.entries) {
			u.front.Index++
			u.prepended++
			return c, &c.entries[u.front.Index-1]
		}
	}
	u.Evicted += uint64(mem.prepended) - u.prepended
	u.prepended = uint64(mem.prepended)
	return nil, nil
}

// newBytes is how many bytes of new messages u has yet to pass.
func (u *Unsaved) newBytes(mem *memory) int {
	at := u.at
	mem.next(&at)
	return mem.behind(at)
}

// historyBytes is how many bytes of history u has yet to pass, to the chunk.
func (u *Unsaved) historyBytes(mem *memory) int {
	i := mem.find(u.front.chunk+1) - 1
	if i < 0 || u.prepended == uint64(mem.prepended) {
		return 0
	}
	return mem.prependedBytes - mem.chunks[i].bytesBefore
}
