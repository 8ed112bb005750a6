package journal

import "hearsay/internal/core/kv/values"

// This file has the methods with which a gateway, such as the MQTT server, changes what its local
// readers receive.

// Selects reports whether the filters of r match a topic. It assumes that the message does not have
// wire.Head.Hidden set.
func (r *Reader) Selects(topic string) bool { return r.selection.selects(topic, false) }

// followValues implements [Log.FollowValues].
func (pr *presenter) followValues(r *Reader) {
	if r.selection.revision == pr.values.table.Revision() {
		r.selection.current = true
		r.selection.deletions = true
	}
}

// appendValues appends the table's values and deletions that match the filters of r. It skips those
// that r has already received, and those for which has returns true.
func (pr *presenter) appendValues(r *Reader, list []Message, has func(values.Stamp) bool) []Message {
	s := &r.selection
	for _, v := range pr.values.table.Since(0) {
		if v.Replaced || has(v.Stamp) || !s.selects(v.Topic, v.Hidden) || pr.awaitsMessage(r, v) {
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

// Substitute replaces the content of m with other, but keeps the fields of m that report losses and
// that update the reader's position. m must be a value from the table (m.Current), because a
// position advances by the sequence number of any other message.
func (m *Message) Substitute(other Message) {
	other.Missed = m.Missed
	other.Gap = m.Gap
	other.early = m.early
	other.checkpoint = m.checkpoint
	*m = other
}
