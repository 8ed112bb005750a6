package journal

import (
	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/loss"
)

// An early value has reached the table before its message has reached the log (package values). This
// file decides which readers wait for the message.

// awaitsMessage reports whether v is early, and r will get it from the log after the topic's earlier
// updates. A reader that begins with the current values does not wait for those.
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
		facts.Since = r.Since
		return loss.Expects(&facts)
	}
	return r.owed(r.upTo(o), v.Published+o.lastHeld)
}

// needsToFinish reports whether the initial values of r, or its read by time, are incomplete without v.
func (r *Reader) needsToFinish(v *values.Value) bool {
	s := &r.selection
	inRange := r.bounds.hasEnd && !r.bounds.endsBefore(v.Published)
	return (inRange || v.Revision <= s.closing) && s.selects(v.Topic, v.Hidden)
}

// BeginWith records that the owner of r has got these current values for filters that it is about to
// add. If one is early, r then gets none of the older updates that are still in flight.
func (g *Log) BeginWith(r *Reader, current []Message) {
	table := g.values.table
	for i := range current {
		v := table.Get(current[i].Topic)
		if v != nil && v.Early && !r.selection.selects(v.Topic, v.Hidden) {
			r.selection.seen.Note(table, v.Topic, v.Stamp)
		}
	}
}
