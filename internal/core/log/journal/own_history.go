package journal

import (
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/position"
)

// ownHistory is the part of this peer's own messages that a reader without Reader.Own still gets:
// those from before the reader began.
//
// Until the reader has them all, its position has an ordinary mark for the own origin, and the mark
// of ownHistoryKey. Then the origin's mark becomes All. A position cannot say where the history
// ends, so a reader that resumes within it gets all own messages from before it resumed.
type ownHistory struct {
	last     map[*Origin]lastToRead // last has an entry for each own origin with such messages.
	began    time.Duration          // began is when the reader began.
	revision uint64                 // revision is that of the table of values at that time.
	unpassed []*Origin              // unpassed lists the origins whose mark in the position has yet to become All.
}

// lastToRead identifies the last message that a reader gets of an origin.
type lastToRead struct {
	seq       uint64
	published time.Duration
}

// SkipLaterOwn makes r skip the messages that this peer publishes from now on. r must be a new
// reader of the history, including the own messages.
func (g *Log) SkipLaterOwn(r *Reader) {
	r.Own = false
	g.beginOwnHistory(r, func(o *Origin) bool { return r.owed(r.upTo(o), o.Published) })
}

// ResumeOwnHistory reports whether p was taken within the history of this peer's own messages. If
// so, r gets the rest of them. r must be a new reader that resumes from p without Own.
func (g *Log) ResumeOwnHistory(r *Reader, p *Position) bool {
	for o := range g.reading.store.origins.all {
		if o.Own && o.Upto > 0 && p.has(ownHistoryKey(o), All) && !p.has(o.publisher, All) {
			g.beginOwnHistory(r, func(other *Origin) bool { return other == o })
			r.ownHistory.unpassed = []*Origin{o}
			return true
		}
	}
	return false
}

// ownHistoryKey is a publisher that does not exist. Its mark says that a position was taken within
// the history of o.
func ownHistoryKey(o *Origin) uint64 { return ^o.publisher }

// markOwnHistory is called when r gets its first position, which lies within the history of o. It
// returns the mark that says so.
func (r *Reader) markOwnHistory(o *Origin) position.Mark {
	r.ownHistory.unpassed = append(r.ownHistory.unpassed, o)
	return position.Mark{Publisher: ownHistoryKey(o), Seq: All, Published: position.Forever}
}

// passOwnHistory makes the next checkpoint skip each own origin whose history r has read.
func (r *Reader) passOwnHistory() {
	if r.ownHistory == nil {
		return
	}
	rest := r.ownHistory.unpassed[:0]
	for _, o := range r.ownHistory.unpassed {
		if r.lacksOwnHistory(o) {
			rest = append(rest, o)
		} else {
			r.tracking.pass(position.Mark{Publisher: o.publisher, Seq: All, Published: position.Forever})
		}
	}
	r.ownHistory.unpassed = rest
}

// beginOwnHistory makes r get the messages so far of the own origins that are wanted.
func (g *Log) beginOwnHistory(r *Reader, wanted func(*Origin) bool) {
	d := &g.reading
	r.ownHistory = &ownHistory{last: map[*Origin]lastToRead{}, began: d.clock.now(), revision: d.values.table.Revision()}
	for o := range d.store.origins.all {
		if o.Own && o.Upto > 0 && wanted(o) {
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
