package journal

import (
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

// tally counts the messages that were added at one end of the log.
type tally struct{ all, own uint64 }

// Unsaved returns a cursor behind what was restored.
func (g *Log) Unsaved() Unsaved {
	return Unsaved{at: g.restoredEnd, appended: g.restored, front: Place{middle - 1, 0}}
}

// NextUnsaved fills r with the next record to save, and reports whether there is one. The body lies in the log: read only.
func (g *Log) NextUnsaved(u *Unsaved, r *Record) bool {
	g.demand.look(u.at)
	if g.stored != nil {
		g.stored.unsaved = u
	}
	if body := u.notes.Next(&g.evidence, g.view()); body != nil {
		*r = Record{Note: true, Published: g.Now(), Body: body}
		return true
	}
	for {
		c, e := g.nextAppended(u)
		if e == nil {
			c, e = g.nextPrepended(u)
		}
		if e == nil {
			return false
		}
		o := g.Of(e)
		if o == nil {
			u.Evicted++
			if e.Flags&Own != 0 {
				u.OwnEvicted++
			}
			continue
		}
		*r = Record{
			Origin: o.ID, Name: o.Name, Seq: e.Seq, Published: g.started.Add(e.Published), Before: g.started.Add(loss.Bounded(e.Before)),
			Body: c.Text(e),
		}
		if e.Flags&Traced != 0 {
			r.Context = wire.MsgContext(c.Frame(e))
		}
		u.notes.SavedMessage()
		return true
	}
}

// UnsavedBytes is how many bytes of new messages the cursor has yet to pass.
func (g *Log) UnsavedBytes(u *Unsaved) int {
	at := u.at
	g.Next(&at)
	return g.Behind(at)
}

// UnsavedHistory is UnsavedBytes for history, to the chunk.
func (g *Log) UnsavedHistory(u *Unsaved) int {
	i := g.find(u.front.chunk+1) - 1
	if i < 0 || u.prepended == uint64(g.prepended) {
		return 0
	}
	return g.prependedBytes - g.chunks[i].appended
}

// nextAppended moves u behind the next new message, and returns that; nil if there is none.
func (g *Log) nextAppended(u *Unsaved) (*Chunk, *Entry) {
	if u.appended == g.appends.all {
		return nil, nil
	}
	c, e := g.Next(&u.at)
	if e == nil {
		u.skipTo(g.appends)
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
func (g *Log) nextPrepended(u *Unsaved) (*Chunk, *Entry) {
	if u.prepended == uint64(g.prepended) {
		return nil, nil
	}
	for i := g.find(u.front.chunk+1) - 1; i >= 0; i-- {
		c := g.chunks[i]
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
	u.Evicted += uint64(g.prepended) - u.prepended
	u.prepended = uint64(g.prepended)
	return nil, nil
}
