package journal

import (
	"iter"
	"time"

	"hearsay/peer/wire"
)

// This file has what a Log answers about the messages that it keeps. The work is done in store.go and memory.go.

// End is the place behind the last message. All that is appended later comes at or after it, and all history before it.
func (g *Log) End() Place { return g.store.memory.end() }

// At is the message at a place, or nil if it is no longer kept.
func (g *Log) At(p Place) (*Chunk, *Entry) { return g.store.memory.at(p) }

// Next is the message at p or the first after it, to which it moves p; nil at the end of the log.
func (g *Log) Next(p *Place) (*Chunk, *Entry) { return g.store.memory.next(p) }

// Previous is the last message before p, to which it moves p; nil at the start of the log.
func (g *Log) Previous(p *Place) (*Chunk, *Entry) { return g.store.memory.previous(p) }

// Behind is how many bytes are taken by the message at a place and all after it. For history it is those of the whole log.
func (g *Log) Behind(p Place) int { return g.store.memory.behind(p) }

// Back yields the messages of an origin, the last first.
func (g *Log) Back(o *Origin) iter.Seq2[Place, *Entry] { return g.store.memory.messagesOf(o) }

// Differs reports whether message seq of an origin is kept, and has another text.
func (g *Log) Differs(o *Origin, seq uint64, text []byte) bool {
	return g.store.memory.differs(o, seq, text)
}

// Of is the origin of a message, or nil if it was forgotten.
func (g *Log) Of(e *Entry) *Origin { return g.store.origins.of(e) }

// Slots is how many slots there are.
func (g *Log) Slots() int { return len(g.store.origins.slots) }

// OriginOf is the origin that has a slot and that [Publisher], or nil.
func (g *Log) OriginOf(publisher uint64) *Origin { return g.store.origins.byPublisher[publisher] }

// Evicted is how many bytes have left the log since it began.
func (g *Log) Evicted() uint64 { return g.store.memory.evictedBytes }

// Backfilled is how many messages have come as history.
func (g *Log) Backfilled() int { return g.store.memory.prepended }

// InFiles reports whether a cursor has to read some of an origin in the files.
func (g *Log) InFiles(o *Origin, after uint64, since time.Duration) bool {
	return g.store.inFiles(o, after, since)
}

// KeepsBefore reports whether the log keeps a message between a number and e. Of the files, only runs since a time count.
func (g *Log) KeepsBefore(o *Origin, e *Entry, after uint64, since time.Duration) bool {
	return g.store.keepsBefore(o, e, after, since)
}

// Runs lists the messages of an origin that the log keeps, the first and the last of each run, in order. Late ones are left out.
func (g *Log) Runs(o *Origin) (runs [][2]uint64) { return g.store.runs(o) }

// KeptFrom returns the first message of an origin from a number on that the log keeps, and when the one before it was
// published. That is the one after its mark if it keeps none.
func (g *Log) KeptFrom(o *Origin, seq uint64) (first uint64, before time.Duration) {
	return g.store.keptFrom(o, seq)
}

// Count is how many messages the log has, with its files.
func (g *Log) Count() uint64 { return g.store.count() }

// Wants returns the last message up to seq that Prepend can take, or 0. In memory, the message after its hole must still be
// kept. Files have room by age, wherever that message is.
func (g *Log) Wants(o *Origin, seq uint64) uint64 { return g.store.wants(o, seq) }

// Size is how many bytes the log has and may have, with its files. It leaves out the last second.
func (g *Log) Size() (bytes, limit int64) { return g.store.size(g.Limit) }

// Ends lists the last message of each origin, in both lanes.
func (g *Log) Ends() map[wire.Origin]uint64 {
	ends := map[wire.Origin]uint64{}
	for log := g; log != nil; log = log.lane {
		for o := range log.store.origins.all {
			if o.Upto > 0 {
				ends[o.ID] = o.Upto
			}
		}
	}
	return ends
}

// Reach looks at every chunk. A log that is less than three quarters full expects the whole retention: the rate of a short burst
// says little, and the last quarter leaves time to warn. So does one that falls short by less than an eighth, since whole chunks
// are evicted.
func (g *Log) Reach(now time.Time) Reach {
	return g.store.reach(now.Sub(g.clock.started), g.clock.retain, g.Limit)
}
