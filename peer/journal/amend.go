package journal

import (
	"time"

	"hearsay/peer/internal/values"
)

// This file is for a gateway that amends what the readers of its peer get.

// Selects reports whether r wants the messages of a topic that is not hidden.
func (r *Reader) Selects(topic string) bool { return r.selection.selects(topic, false) }

// FollowValues has r get each value or deletion that wins from now on, even one that was set before r began. It does nothing
// while r has yet to look at earlier ones.
func (g *Log) FollowValues(r *Reader) {
	if r.selection.revision == g.table.Revision() {
		r.selection.current = true
		r.selection.deletions = true
	}
}

// AppendValues appends the values and deletions that r selects, except for those that it has read, or that its owner has.
func (g *Log) AppendValues(r *Reader, list []Message, has func(values.Stamp) bool) []Message {
	s := &r.selection
	for _, v := range g.table.Since(0) {
		if v.Replaced || has(v.Stamp) || !s.selects(v.Topic, v.Hidden) {
			continue
		}
		if last, seen := s.seen.Last(v.Topic); seen && !v.Beats(last) {
			continue
		}
		s.seen.Note(g.table, v.Topic, v.Stamp)
		m := g.messageOf(v)
		m.Current = true
		list = append(list, m)
	}
	return list
}

// Substitute puts another message in the place of m, which is a current value. Positions and losses stay as they are.
func (m *Message) Substitute(other Message) {
	other.Missed = m.Missed
	other.Gap = m.Gap
	other.early = m.early
	other.checkpoint = m.checkpoint
	*m = other
}

// Instant is a time as the table of values counts it.
func (g *Log) Instant(t time.Time) time.Duration { return g.instant(t) }
