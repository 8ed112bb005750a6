package journal

import (
	"iter"
	"time"

	"hearsay/internal/core/wire"
)

// This file has the Log methods that query the retained messages. They are implemented in store.go
// and memory.go.

// End returns the place just after the last message. New messages are added at or after that place,
// and backfill before it.
func (g *Log) End() Place { return g.store.memory.end() }

// At returns the message at p, or nil if that message is no longer in memory.
func (g *Log) At(p Place) (*Chunk, *Entry) { return g.store.memory.at(p) }

// Next moves p to the first message at or after p, and returns that message. It returns nil at the
// end of the log.
func (g *Log) Next(p *Place) (*Chunk, *Entry) { return g.store.memory.next(p) }

// Previous moves p to the last message before p, and returns that message. It returns nil at the
// start of the log.
func (g *Log) Previous(p *Place) (*Chunk, *Entry) { return g.store.memory.previous(p) }

// Behind returns the size in bytes of the message at p and all messages after it. If the message at
// p was backfilled, Behind returns the size of the whole in-memory log.
func (g *Log) Behind(p Place) int { return g.store.memory.behind(p) }

// Back yields the in-memory messages of an origin, newest first.
func (g *Log) Back(o *Origin) iter.Seq2[Place, *Entry] { return g.store.memory.messagesOf(o) }

// Differs reports whether message seq of o is in memory and has a body other than text.
func (g *Log) Differs(o *Origin, seq uint64, text []byte) bool {
	return g.store.memory.differs(o, seq, text)
}

// Of returns the origin of a message, or nil if the log has forgotten that origin.
func (g *Log) Of(e *Entry) *Origin { return g.store.origins.of(e) }

// Slots returns the number of slots in the table of origins, including free ones. Every Origin.Slot
// is less than this number.
func (g *Log) Slots() int { return len(g.store.origins.slots) }

// OriginOf returns the origin with the given [Publisher] hash, or nil if the table of origins has
// none.
func (g *Log) OriginOf(publisher uint64) *Origin { return g.store.origins.byPublisher[publisher] }

// HasEventsOf reports whether a publisher of the given name has sent this peer anything but transient
// messages and internal records. It visits every origin.
func (g *Log) HasEventsOf(name string) bool {
	for o := range g.store.origins.all {
		if o.Upto > o.records && o.Name == name {
			return true
		}
	}
	return false
}

// Evicted returns the total number of bytes that have been dropped from memory.
func (g *Log) Evicted() uint64 { return g.store.memory.evictedBytes }

// Backfilled returns the total number of messages that have arrived by backfill.
func (g *Log) Backfilled() int { return g.store.memory.prepended }

// InFiles reports whether a cursor must read some messages of o from disk. The cursor needs the
// messages that follow sequence number after and were published at or after since.
func (g *Log) InFiles(o *Origin, after uint64, since time.Duration) bool {
	return g.store.inFiles(o, after, since)
}

// KeepsBefore reports whether the log retains a message of o whose sequence number is strictly
// between after and e.Seq. On disk, it ignores each range of messages that was published entirely
// before since.
func (g *Log) KeepsBefore(o *Origin, e *Entry, after uint64, since time.Duration) bool {
	return g.store.keepsBefore(o, e, after, since)
}

// Runs returns the ranges of sequence numbers of o that the log retains, as sorted pairs of first
// and last. It omits messages with the flag Expired.
func (g *Log) Runs(o *Origin) (runs [][2]uint64) { return g.store.runs(o) }

// KeptFrom returns the lowest retained sequence number of o that is at least seq, and the
// publication time of the message before that one. If the log retains no such message, first is
// o.Upto + 1.
func (g *Log) KeptFrom(o *Origin, seq uint64) (first uint64, before time.Duration) {
	return g.store.keptFrom(o, seq)
}

// Count returns the number of messages that the log retains, in memory or on disk.
func (g *Log) Count() uint64 { return g.store.count() }

// Wants returns the highest sequence number up to seq that is missing from o and that Prepend would
// accept, or 0 if there is none.
//
// A log without a data folder accepts a missing message only while it retains the message that
// follows the missing range. A log with a data folder accepts it if the folder has room for
// messages of that age.
func (g *Log) Wants(o *Origin, seq uint64) uint64 { return g.store.wants(o, seq) }

// Size returns the log's size and its size limit in bytes, including the data folder. The size on
// disk may omit the messages of the last second.
func (g *Log) Size() (bytes, limit int64) { return g.store.size(g.Limit) }

// Ends returns the highest sequence number of each origin, including the origins of transient
// messages.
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

// Reach reports how far back the log goes, and estimates how long it will retain a new message. It
// visits every chunk.
//
// While the log is less than three quarters full, the estimate is the full retention time.
// Extrapolating that early would mistake a short burst for the normal rate, and the last quarter
// leaves enough time for a warning. An estimate above seven eighths of the retention time is
// rounded up to the full time, because the log evicts whole chunks and so is not that precise.
func (g *Log) Reach(now time.Time) Reach {
	return g.store.reach(now.Sub(g.clock.started), g.clock.retain, g.Limit)
}
