package journal

import (
	"math"
	"slices"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// This file has the Log methods for readers. They are implemented in reading.go.

// Tail returns a Reader of the messages that are delivered from now on. If own is true, they
// include this peer's own messages.
func (g *Log) Tail(own bool) Reader { return g.reading.tail(own, g.Since) }

// History returns a Reader that starts with all messages that this peer or other peers retain, and
// continues with new messages. The reader is notified of missing messages, unless they have
// expired.
func (g *Log) History(own bool) Reader {
	if planted.On(planted.HistoryFromNow) {
		return g.Tail(own)
	}
	r := g.reading.history(own, timing.LongAgo)
	r.selection.recalls = true
	return r
}

// Delivered returns a Reader that starts with the retained messages that were delivered since the
// peer started.
func (g *Log) Delivered(own bool) Reader { return g.reading.newReader(own, 0, 0) }

// Read appends the next messages of r to list, until the length of list reaches most. The list can
// get longer in two cases. If a [Router] has found messages for r, Read appends all of them. And
// transient messages are counted separately, so they can add the same number again.
func (g *Log) Read(r *Reader, list []Message, most int) []Message {
	if r.selection.lanes && r.lane == nil {
		g.joinLane(r)
	}
	return g.reading.read(r, list, most)
}

// HistorySince is like [Log.History], but starts with the messages published at the wall-clock time
// t.
func (g *Log) HistorySince(own bool, t time.Time) Reader { return g.reading.historySince(own, t) }

// Until sets the end time of r to the wall-clock time t, or to now if t is zero. For each origin, r
// stops before the first message published after the end time. Until returns the time that remains
// until then.
func (g *Log) Until(r *Reader, t time.Time) time.Duration { return g.reading.until(r, t) }

// Ended reports whether r is finished: the end time set by [Log.Until] has passed, r has read all
// messages up to that time that this peer has, and no more of them are in flight.
func (g *Log) Ended(r *Reader) bool { return g.reading.ended(r) }

// Peek returns a Reader of the messages after a position. Unlike [Log.Resume], it takes the
// position's times as wall-clock times, never updates the position, and sends nothing to other
// peers.
func (g *Log) Peek(p *Position) Reader { return g.reading.peek(p) }

// Unread returns the number of messages that r has yet to read. It counts whole chunks, so it is
// cheap even for a long backlog.
func (g *Log) Unread(r *Reader) uint64 { return g.reading.walker.unread(r) }

// Select makes r receive only the messages whose topic matches one of the filters. Without filters,
// r receives all messages. If current is true, r first receives the current values of the matching
// topics.
func (g *Log) Select(r *Reader, filters []wire.Filter, current bool) {
	g.reading.presenter.selectTopics(r, filters, current)
}

// FollowValues makes r receive every value or deletion that becomes current from now on, even if it
// was published before r started. It does nothing if r has not yet processed all earlier changes of
// the table.
func (g *Log) FollowValues(r *Reader) { g.reading.presenter.followValues(r) }

// AppendValues appends the table's values and deletions that match the filters of r. It skips those
// that r has already received, and those for which has returns true.
func (g *Log) AppendValues(r *Reader, list []Message, has func(values.Stamp) bool) []Message {
	return g.reading.presenter.appendValues(r, list, math.MaxInt, &recall{has: has, until: g.values.table.Revision()})
}

// Earlier returns the latest in-memory messages that match filter and that the publisher of m sent
// before m. It returns up to most messages, oldest first.
func (g *Log) Earlier(m *Message, filter wire.Filter, most int) (list []Message) {
	for log := g; log != nil; log = log.lane {
		list = log.reading.presenter.earlier(list, m, filter, most)
	}
	slices.Reverse(list)
	return list
}

// EarlierStored continues the search of [Log.Earlier] on disk, one page at a time. In the first
// call, pass nil for ran. If the result next is not nil, run that Fetch, and pass it as ran to the
// following call. Each call returns the matches in the page that ran has read, newest first. The
// search is finished when next is nil.
func (g *Log) EarlierStored(m *Message, filter wire.Filter, ran *Fetch) (list []Message, next *Fetch) {
	return g.reading.presenter.earlierStored(m, filter, ran)
}

// Resume returns a Reader that continues from a position. The caller keeps the position up to date
// with Advance and Apply.
func (g *Log) Resume(now time.Time, p *Position, own bool) Reader {
	g.Advance(now)
	return g.reading.tracker.resume(now, p, own)
}

// Position returns the current position of r, which must not have been created by Resume. unread
// lists the messages that Read has returned and the caller has not yet processed. The position lies
// before those messages. The caller keeps the position up to date with Advance and Apply.
//
// If r does not read this peer's own messages, a reader that resumes from the position at another
// peer skips them too, unless the position lies within their history: see own_history.go.
func (g *Log) Position(r *Reader, unread ...Message) Position {
	return g.reading.tracker.position(r, g.Since, unread)
}

// Knows reports whether the log knows at least one origin in the position. It also returns true if
// the position has no origins.
func (g *Log) Knows(p *Position) bool { return g.reading.tracker.knows(p) }
