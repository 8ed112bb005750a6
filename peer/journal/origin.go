package journal

import (
	"bytes"
	"iter"
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// Origin is what the log knows of one publisher's run.
type Origin struct {
	ID   wire.Origin
	Name string // the publisher's, for people
	Own  bool   // it is this peer
	Slot int    // no other origin in the log has the same

	Upto      uint64        // the number of its last message here
	Last      Place         // where that is
	Published time.Duration // when that was published

	Changes int    // grows whenever its holes change; 0 if it never had one
	Early   uint64 // the messages up to this one were published before this peer started

	// Stalled says that its history does not come for now, since the disk takes nothing. Readers go on without it.
	Stalled bool

	// Rumor is the highest number that may be false, such as one that a neighbor named without sending the message.
	// What we lack up to it counts as published at RumorAt.
	Rumor   uint64
	RumorAt time.Duration
	Lost    uint64 // what has not come up to this one is counted as lost

	newest     Place  // of its highest message that is kept: Last, unless that was evicted before earlier ones
	holes      []Hole // the highest first
	splits     int    // how often one was split
	roomy      bool   // some peer has a disk, so they may be split more often
	lostBefore uint64 // Lost, when the run began
	serial     uint32 // tells its messages from those of a forgotten origin in the same slot
	known      uint64 // the number of its last message when it was forgotten itself; readers have had that
	uncertain  bool   // it may have been here before, and its last number was dropped

	publisher uint64 // see Publisher
	sealer    wire.Sealer
	carries   bool       // it has brought a kept value
	claim     loss.Claim // the highest message that a neighbor has named

	awaited  awaited // what readers wait for of its history
	restored bool    // its first messages came from the disk
	jumps    int     // loss.Evidence.Jumps, when its last message came

	heldBack *heldBack // the last such count; nil until there is one

	storedOrigin
}

// add notes a message that has been put into the log.
func (o *Origin) add(e *Entry, p Place) {
	if o.Upto == 0 && e.Seq > 1 {
		o.holes, o.Changes, o.lostBefore = []Hole{{High: e.Seq - 1, At: e.Before, Awaited: true, next: p}}, 1, o.Lost
	}
	o.Upto = max(o.Upto, e.Seq)
	if e.Flags&Late != 0 {
		o.lateUpto = max(o.lateUpto, e.Seq)
	}
	if e.Published < 0 {
		o.Early = max(o.Early, e.Seq)
	} else if e.Before < 0 {
		o.Early = max(o.Early, e.Seq-1)
	}
}

// Hear notes a rumor. A time that is not exact may be too late, and make history count as lost. So Hear uses it only if
// the last message here was published after this peer started.
func (o *Origin) Hear(seq uint64, published time.Duration, exact bool) {
	o.Announced(seq, published)
	if o.Rumor = max(o.Rumor, seq); exact || o.Published >= 0 {
		o.RumorAt = max(o.RumorAt, published)
	}
}

// Lacks is how many messages up to seq have not come, and are not yet counted as lost. It is 0 if the last of them was
// published before this peer started.
func (o *Origin) Lacks(seq uint64, published time.Duration) uint64 {
	if published < 0 {
		return 0
	}
	return seq - min(seq, max(o.Upto, o.Lost))
}

// Meet gives a slot to an origin. If it was here before, it goes on behind its last message.
func (g *Log) Meet(o *Origin) {
	g.met++
	o.serial = g.met
	o.roomy = g.AmongDisks()
	o.publisher = Publisher(o.ID)
	o.sealer = wire.NewSealer(o.ID)
	g.byPublisher[o.publisher] = o
	before := g.evidence.Meet(o.publisher, &o.claim)
	o.Lost = before.Lost
	o.uncertain = before.Uncertain
	if before.Last > 0 {
		o.Upto = before.Last
		o.Published = before.Published
		o.known = before.Last
	}
	if n := len(g.free); n > 0 {
		o.Slot, g.free = g.free[n-1], g.free[:n-1]
		g.origins[o.Slot] = o
		return
	}
	o.Slot = len(g.origins)
	g.origins = append(g.origins, o)
}

// Forget takes an origin's slot away. Its messages are no longer read.
func (g *Log) Forget(o *Origin) {
	g.evidence.Forget(g.view(), (*originView)(o))
	if o.carries {
		g.table.Orphaned()
	}
	delete(g.byPublisher, o.publisher)
	g.origins[o.Slot] = nil
	g.free = append(g.free, o.Slot)
}

// Slots is how many slots there are.
func (g *Log) Slots() int { return len(g.origins) }

// Of is the origin of a message, or nil if it was forgotten.
func (g *Log) Of(e *Entry) *Origin {
	if o := g.origins[e.Slot]; o != nil && o.serial == e.serial {
		return o
	}
	return nil
}

// OriginOf is the origin that has a slot and that [Publisher], or nil.
func (g *Log) OriginOf(publisher uint64) *Origin { return g.byPublisher[publisher] }

// Settle says that history has stopped coming for now, or is no longer awaited. Readers then read what they are owed of it.
func (g *Log) Settle() { g.settled++ }

// Back yields the messages of an origin, the last first.
func (g *Log) Back(o *Origin) iter.Seq2[Place, *Entry] {
	return func(yield func(Place, *Entry) bool) {
		for p := o.newest; ; {
			_, e := g.At(p)
			if e == nil || !yield(p, e) {
				return
			}
			p = e.Prev
		}
	}
}

// Differs reports whether message seq of an origin is kept, and has another text.
func (g *Log) Differs(o *Origin, seq uint64, text []byte) bool {
	for p, e := range g.Back(o) {
		if e.Seq == seq {
			c, _ := g.At(p)
			return !bytes.Equal(c.Text(e), text)
		}
	}
	return false
}

// all yields every origin that has a slot.
func (g *Log) all(yield func(*Origin) bool) {
	for _, o := range g.origins {
		if o != nil && !yield(o) {
			return
		}
	}
}
