package journal

import "hearsay/peer/internal/values"

// This file is for a gateway that amends what the readers of its peer get.

// Selects reports whether r wants the messages of a topic that is not hidden.
func (r *Reader) Selects(topic string) bool { return r.selection.selects(topic, false) }

// followValues has r get each value or deletion that wins from now on.
func (pr *presenter) followValues(r *Reader) {
	if r.selection.revision == pr.values.table.Revision() {
		r.selection.current = true
		r.selection.deletions = true
	}
}

// appendValues appends the values and deletions that r selects, and that neither it nor its owner has.
func (pr *presenter) appendValues(r *Reader, list []Message, has func(values.Stamp) bool) []Message {
	s := &r.selection
	for _, v := range pr.values.table.Since(0) {
		if v.Replaced || has(v.Stamp) || !s.selects(v.Topic, v.Hidden) {
			continue
		}
		if last, seen := s.seen.Last(v.Topic); seen && !v.Beats(last) {
			continue
		}
		s.seen.Note(pr.values.table, v.Topic, v.Stamp)
		m := pr.values.messageOf(v)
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
