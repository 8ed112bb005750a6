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

// recall is a reader's progress through the values that its owner may lack. See Recall.
type recall struct {
	has          func(values.Stamp) bool
	begun        bool
	after, until uint64 // The remaining values have a revision in (after, until].
}

// Recall makes r get what [Log.AppendValues] would append, once it has reached the end of the log.
// Read returns those values in pages, and r is not at the end until it has returned all. A nil
// function cancels that.
func (r *Reader) Recall(has func(values.Stamp) bool) {
	r.selection.recall = nil
	if has != nil {
		r.selection.recall = &recall{has: has}
		r.selection.atEnd = false
		r.Wake()
	}
}

// Seen returns the record of the values that r has received.
func (r *Reader) Seen() *values.Seen { return &r.selection.seen }

// recall appends the next values that r gets because of Recall, until the length of list is most.
func (pr *presenter) recall(r *Reader, list []Message, most int) []Message {
	c := r.selection.recall
	if !c.begun {
		c.begun = true
		c.until = pr.values.table.Revision()
		pr.followValues(r) // A value that is replaced before its page must still arrive.
	}
	list = pr.appendValues(r, list, most, c)
	if c.after == c.until {
		r.selection.recall = nil
	}
	return list
}

// appendValues appends the table's values and deletions that match the filters of r, and advances
// c. It skips those that r has already received, and those for which c.has returns true.
func (pr *presenter) appendValues(r *Reader, list []Message, most int, c *recall) []Message {
	s := &r.selection
	for _, v := range pr.values.table.Since(c.after) {
		if v.Revision > c.until {
			break
		}
		if len(list) >= most {
			return list
		}
		c.after = v.Revision
		if v.Replaced || c.has(v.Stamp) || !s.selects(v.Topic, v.Hidden) || pr.awaitsMessage(r, v) {
			continue
		}
		if last, seen := s.seen.Last(v.Topic); seen && !v.Beats(last) {
			continue
		}
		s.seen.Note(pr.values.table, v.Topic, v.Stamp)
		list = append(list, pr.values.currentOf(v))
	}
	c.after = c.until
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
