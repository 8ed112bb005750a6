package journal

import (
	"slices"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/loss"
)

// Neighbors synchronize their tables of values independently of the log. So a topic's newest value
// can reach the table before its message reaches the log, and is then called early.
//
// For example, a price changes from 1 to 8 during a partition. Afterward the table has 8
// immediately, while the messages 2 to 8 are still in flight. A reader that got 8 from the table
// would skip 2 to 7, because it never gets an older value. This file decides which readers wait for
// the messages instead.

// awaitsMessage reports whether r must not get v from the table yet, because it will get the
// message of v from the log, after the topic's earlier updates. A reader that has asked for the
// current values first gets those immediately.
func (pr *presenter) awaitsMessage(r *Reader, v *values.Value) bool {
	s := &r.selection
	switch {
	case !v.Early, v.Revision <= s.opening:
		return false
	case r.loss.FromPast:
		return !r.hasRead(v)
	case v.Revision <= s.closing:
		return false
	}
	o := pr.store.origins.byPublisher[Publisher(v.Origin)]
	if o == nil {
		facts := r.loss.ExpectFacts(loss.Available, v.Published)
		facts.Since = r.Since()
		return loss.Expects(&facts)
	}
	return r.owed(r.upTo(o), v.Published+o.lastHeld)
}

// needsToFinish reports whether r is incomplete without v: v is one of the current values that r
// has asked for, or lies in the time range of a reader with an end time.
func (r *Reader) needsToFinish(v *values.Value) bool {
	s := &r.selection
	inRange := r.bounds.hasEnd && !r.bounds.endsBefore(v.Published)
	return (inRange || v.Revision <= s.closing) && s.selects(v.Topic, v.Hidden)
}

// BeginWith records that the owner of r has got these current values, for filters that it is about
// to add to r. The messages that led to such a value may still be in flight. r then skips them, so
// that the topic does not go back to an older value.
func (g *Log) BeginWith(r *Reader, current []Message) {
	table := g.values.table
	for i := range current {
		v := table.Get(current[i].Topic)
		if v != nil && v.Early && !r.selection.selects(v.Topic, v.Hidden) {
			r.selection.seen.Note(table, v.Topic, v.Stamp)
		}
	}
}

// ContinueWith is like [Log.BeginWith] for a later page of a [ValueList], when r already has the
// filters. It returns the page without the early values whose earlier updates r has begun to read,
// because r gets those values behind the updates.
func (g *Log) ContinueWith(r *Reader, page []Message) []Message {
	table := g.values.table
	return slices.DeleteFunc(page, func(m Message) bool {
		v := table.Get(m.Topic)
		if v == nil || !v.Early {
			return false
		}
		if last, seen := r.selection.seen.Last(v.Topic); seen {
			return v.Beats(last)
		}
		r.selection.seen.Note(table, v.Topic, v.Stamp)
		return false
	})
}
