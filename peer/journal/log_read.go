package journal

import (
	"slices"
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/internal/values"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// This file has what a Log offers to readers. The work is done in reading.go.

// Tail returns a Reader of what is delivered from now on.
func (g *Log) Tail(own bool) Reader { return g.reading.tail(own, g.Since) }

// History returns a Reader of all that is kept, here or by other peers, and then of what is delivered. It is told of missing
// messages unless they have expired.
func (g *Log) History(own bool) Reader {
	if planted.On(planted.HistoryFromNow) {
		return g.Tail(own)
	}
	r := g.reading.history(own, loss.LongAgo)
	r.selection.recalls = true
	return r
}

// Delivered returns a Reader of all that has been delivered since the peer started, and is still kept.
func (g *Log) Delivered(own bool) Reader { return g.reading.newReader(own, 0, 0) }

// Read appends what r reads next to list, as long as there are less than most messages in it. A batch of a [Router] comes whole.
// As many transient messages may come besides.
func (g *Log) Read(r *Reader, list []Message, most int) []Message {
	if r.selection.lanes && r.lane == nil {
		g.joinLane(r)
	}
	return g.reading.read(r, list, most)
}

// HistorySince is [Log.History] for what was published since a time, by the machine's clock.
func (g *Log) HistorySince(own bool, t time.Time) Reader { return g.reading.historySince(own, t) }

// Until has r read each origin only up to its first message that was published after a time, by the machine's clock. The zero time
// is now. It returns how long it is until then.
func (g *Log) Until(r *Reader, t time.Time) time.Duration { return g.reading.until(r, t) }

// Ended reports whether the time of [Log.Until] has passed, r has read all up to it that this peer has, and no more is on its way.
func (g *Log) Ended(r *Reader) bool { return g.reading.ended(r) }

// Peek returns a Reader of what lies behind a position. Unlike [Log.Resume] it places the position by the wall clock, keeps none,
// and leaves no trace in the mesh.
func (g *Log) Peek(p *Position) Reader { return g.reading.peek(p) }

// Unread is how many messages wait for r. It counts them by chunks, so a long backlog costs little.
func (g *Log) Unread(r *Reader) uint64 { return g.reading.walker.unread(r) }

// Select has r get only messages whose topic matches a filter, or all if there is none. With current, it gets the values of
// those topics first.
func (g *Log) Select(r *Reader, filters []wire.Filter, current bool) {
	g.reading.presenter.selectTopics(r, filters, current)
}

// FollowValues has r get each value or deletion that wins from now on, even one that was set before r began. It does nothing
// while r has yet to look at earlier ones.
func (g *Log) FollowValues(r *Reader) { g.reading.presenter.followValues(r) }

// AppendValues appends the values and deletions that r selects, except for those that it has read, or that its owner has.
func (g *Log) AppendValues(r *Reader, list []Message, has func(values.Stamp) bool) []Message {
	return g.reading.presenter.appendValues(r, list, has)
}

// Earlier returns the last messages that the publisher of m sent before it, and that match a filter: so many at most, in order.
func (g *Log) Earlier(m *Message, filter wire.Filter, most int) (list []Message) {
	for log := g; log != nil; log = log.lane {
		list = log.reading.presenter.earlier(list, m, filter, most)
	}
	slices.Reverse(list)
	return list
}

// EarlierStored is a step of [Log.Earlier] for the files. It returns what a fetch has brought, the newest first, and the next fetch
// or nil. The first call has no fetch. The caller runs them.
func (g *Log) EarlierStored(m *Message, filter wire.Filter, ran *Fetch) (list []Message, next *Fetch) {
	return g.reading.presenter.earlierStored(m, filter, ran)
}

// Resume returns a Reader that goes on from a position. The caller keeps the position up to date with Advance and Apply.
func (g *Log) Resume(now time.Time, p *Position, own bool) Reader {
	g.Advance(now)
	return g.reading.tracker.resume(now, p, own)
}

// Position is how far r has read, which was not resumed from another position, less the messages that its owner has yet to
// look at. That of a reader of others' messages only also passes over what is published here, when another peer has it.
// The caller keeps it up to date with Advance and Apply.
func (g *Log) Position(r *Reader, unread ...Message) Position {
	return g.reading.tracker.position(r, g.Since, unread)
}

// Knows reports whether an origin is known here that is in the position, or none is in it.
func (g *Log) Knows(p *Position) bool { return g.reading.tracker.knows(p) }
