package journal

import (
	"time"

	"hearsay/internal/core/kv/values"
)

// ownHistory is the part of this peer's own messages that a reader without Reader.Own still gets:
// those from before the reader began. A position does not record it, and skips all own messages.
type ownHistory struct {
	last     map[*Origin]lastToRead // last has an entry for each own origin with such messages.
	began    time.Duration          // began is when the reader began.
	revision uint64                 // revision is that of the table of values at that time.
}

// lastToRead identifies the last message that a reader gets of an origin.
type lastToRead struct {
	seq       uint64
	published time.Duration
}

// SkipLaterOwn makes r skip the messages that this peer publishes from now on. r must be a new
// reader of the history, including the own messages.
func (g *Log) SkipLaterOwn(r *Reader) {
	d := &g.reading
	r.Own = false
	r.ownHistory = &ownHistory{last: map[*Origin]lastToRead{}, began: d.clock.now(), revision: d.values.table.Revision()}
	for o := range d.store.origins.all {
		if o.Own && o.Upto > 0 && r.owed(r.upTo(o), o.Published) {
			r.ownHistory.last[o] = lastToRead{o.Upto, o.Published}
		}
	}
}

// skipsOwn reports whether o is this peer, and r gets no further message of it.
func (r *Reader) skipsOwn(o *Origin) bool { return o.Own && !r.Own && !r.lacksOwnHistory(o) }

func (r *Reader) lacksOwnHistory(o *Origin) bool {
	return r.ownHistory != nil && r.upTo(o).seq < r.ownHistory.last[o].seq
}

// lastOf returns the last message of o that r can get or miss so far. r must not skip o.
func (r *Reader) lastOf(o *Origin) lastToRead {
	if o.Own && !r.Own {
		return r.ownHistory.last[o]
	}
	return lastToRead{o.Upto, o.Published}
}

// endOwnHistory is called when r reaches a later message of the own origin o before it has read all
// earlier ones. Those have left the log, so r misses them.
func (r *Reader) endOwnHistory(o *Origin) {
	m, last := r.upTo(o), r.lastOf(o)
	r.miss(m, last.seq, last.published)
	m.seq = last.seq
}

// inOwnHistory reports whether the own value v was set before r began, or is the expiry of a value
// that r has received. seen is the last stamp that r has for the topic.
func (r *Reader) inOwnHistory(v *values.Value, seen values.Stamp) bool {
	return r.ownHistory != nil && (v.Revision <= r.ownHistory.revision || v.SameMessage(seen) && v.Published <= r.ownHistory.began)
}
