package journal

import (
	"hearsay/peer/internal/loss"
	"hearsay/peer/internal/values"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// This file decides what a reader is shown of the messages that it reads. Its cursor moves over the others, and so does its
// position. Of a topic's values a reader gets only rising ones, and in the end the table's.

// presenter turns the entries that a reader takes into messages, if the reader selects them, and adds the values of the table that
// the log has not shown it. It moves no cursor.
type presenter struct {
	store    *store         // the messages
	evidence *loss.Evidence // says up to when a reader has read
	clock    *logClock      // dates the messages
	values   *keptValues    // the table

	transient bool          // it belongs to a lane
	topics    *[1024]string // recent topics by their hash; nil until there is one
}

// selectTopics sets the filters of r, and whether it gets the current values first.
func (pr *presenter) selectTopics(r *Reader, filters []wire.Filter, current bool) {
	s := &r.selection
	s.filters = filters
	s.current = current
	if current {
		s.revision = 0
		s.opening = pr.values.table.Revision()
	}
}

// headOf returns the head of a message. It is zero for a plain one.
func (pr *presenter) headOf(c *Chunk, e *Entry) wire.Head {
	head := c.Text(e)[:e.head]
	if e.Flags&parsed == 0 {
		return wire.Head{Topic: pr.simpleTopic(head)}
	}
	h, _ := wire.ParseHead(head) // it was parsed when it came
	return h
}

// simpleTopic returns the topic of a head that has nothing else. Topics repeat, so it keeps some, which spares an allocation.
func (pr *presenter) simpleTopic(head []byte) string {
	if len(head) == 0 {
		return ""
	}
	topic := wire.SimpleTopic(head)
	hash := uint(len(topic))
	for _, c := range topic {
		hash = hash*31 + uint(c)
	}
	if pr.topics == nil {
		pr.topics = new([1024]string)
	}
	known := &pr.topics[hash%uint(len(pr.topics))]
	if *known != string(topic) {
		*known = string(topic)
	}
	return *known
}

// present appends a message that r reads to list, if r is shown it.
func (pr *presenter) present(r *Reader, list []Message, o *Origin, c *Chunk, e *Entry) []Message {
	if e.head == 0 && r.selection.filters != nil || e.Held > 0 && r.bounds.beginsAfter(e) {
		r.skip(o, e)
		return list
	}
	list = append(list, Message{Origin: o.ID, Seq: e.Seq, Name: o.Name, Hops: int(e.Hops), Text: c.Text(e)})
	m := &list[len(list)-1]
	pr.clock.dateEntry(m, e)
	if e.Flags&Traced != 0 {
		m.Context = wire.MsgContext(c.Frame(e))
	}
	if e.head > 0 && !pr.selects(r, m, c, e) {
		*m = Message{}
		r.skip(o, e)
		return list[:len(list)-1]
	}
	if pr.transient {
		r.showTransient(m)
	} else {
		r.show(m)
	}
	return list
}

// selects completes a message that has a head, and reports whether r is shown it.
func (pr *presenter) selects(r *Reader, m *Message, c *Chunk, e *Entry) bool {
	h := pr.headOf(c, e)
	m.Text = m.Text[e.head:]
	m.Topic = h.Topic
	m.Headers = h.Headers
	m.key = h.Key
	m.Kept = h.Version > 0
	m.version = h.Version
	m.TTL = h.TTL
	if r.selection.raw {
		m.Copy = h.Of.Seq > 0
		return true
	}
	if h.TTL > 0 && pr.clock.now()-e.guess()+h.Of.Age >= h.TTL {
		return false
	}
	return r.selection.selects(h.Topic, h.Hidden) && (!m.Kept || pr.selectsValue(r, m, &h, e))
}

// selectsValue reports whether a kept message is news to r. A copy then appears as the message that it copies.
func (pr *presenter) selectsValue(r *Reader, m *Message, h *wire.Head, e *Entry) bool {
	s := values.StampOf(h, m.Origin, m.Seq)
	last, seen := r.selection.seen.Last(h.Topic)
	if seen && !s.Beats(last) && !planted.On(planted.ShowLosers) {
		return false
	}
	v := pr.values.table.Get(h.Topic)
	wins := v != nil && v.Stamp == s
	if h.Of.Seq > 0 {
		if !wins || !seen && (r.hasRead(v) || r.beganAfter(v) || !pr.isAt(e, shownAt(v))) {
			return false
		}
		copied := m.logged()
		*m = pr.values.messageOf(v)
		m.carrier = &copied
	} else if lost := v != nil && !wins; lost && !seen && (v.Revision <= r.selection.revision || r.hasRead(v)) {
		return false // the winner lies behind r
	}
	r.selection.seen.Note(pr.values.table, h.Topic, s)
	return true
}

func (pr *presenter) isAt(e *Entry, p Place) bool {
	_, there := pr.store.memory.at(p)
	return there == e
}

// hasRead reports whether the message that set a value lies before the position from which r goes on.
func (r *Reader) hasRead(v *values.Value) bool {
	return r.loss.HasMarks() && r.loss.Mark(Publisher(v.Origin)) >= v.Seq
}

// beganAfter reports whether r reads only what is new, and a value was set before its peer started.
func (r *Reader) beganAfter(v *values.Value) bool { return !r.loss.FromPast && v.Published < r.Since }

// restate appends the values up to a revision that r needs and that the log has not shown it: they came before r began, or as
// history, or r was too slow.
func (pr *presenter) restate(r *Reader, list []Message, most int, revision uint64) []Message {
	s := &r.selection
	if s.revision >= revision || s.raw {
		return list
	}
	if !s.current && s.seen.Empty() && !pr.mayHaveMissed(r) {
		s.revision = revision
		return list
	}
	if revision > s.opening && r.loss.FromPast && pr.values.table.Unlogged() > s.revision && r.expectsHistory(&pr.store.origins) {
		return list // a round is quicker than history, which has the changes that led to these values
	}
	for _, v := range pr.values.table.Since(s.revision) {
		if v.Revision > revision {
			break
		}
		if len(list) >= most {
			return list
		}
		s.revision = v.Revision
		if !v.Replaced && !r.bounds.endsBefore(v.Published) && pr.needs(r, v) {
			list = append(list, pr.values.messageOf(v))
			m := &list[len(list)-1]
			m.Current = true
			r.show(m)
		}
	}
	s.revision = revision
	return list
}

// mayHaveMissed reports whether the table may have a value whose message r expects, and that the log has not shown it.
func (pr *presenter) mayHaveMissed(r *Reader) bool {
	return pr.values.table.Unlogged() > r.selection.revision || r.loss.FromPast || r.loss.Missed > 0 || r.loss.Gaps > 0 || r.files.used
}

// needs reports whether r is shown a value of the table, and notes that it has it.
func (pr *presenter) needs(r *Reader, v *values.Value) bool {
	s := &r.selection
	last, seen := s.seen.Last(v.Topic)
	if seen && !v.Beats(last) || !seen && !pr.wants(r, v) {
		return false
	}
	r.selection.seen.Note(pr.values.table, v.Topic, v.Stamp)
	return s.current || r.Own || !v.Own
}

// wants reports whether r is shown a value of a topic of which it has had none.
func (pr *presenter) wants(r *Reader, v *values.Value) bool {
	s := &r.selection
	switch {
	case !s.selects(v.Topic, v.Hidden):
		return false
	case v.Transient && !s.lanes && !s.current:
		return false
	case v.Deleted() && s.deletions, !v.Deleted() && (s.current || s.recalls):
		return true
	case v.Revision <= s.opening:
		return false // the log may yet show it
	}
	return pr.expects(r, v)
}

// expects reports whether r should have read the message that set a value, or the end of its time to live.
func (pr *presenter) expects(r *Reader, v *values.Value) bool {
	since := max(r.Since, r.loss.ReadUntil(pr.evidence)) // no position has a number for a transient message
	if v.Expired {
		return r.loss.HasMarks() && v.Published+v.TTL >= since
	}
	if r.loss.HasMarks() {
		if mark := r.loss.Mark(Publisher(v.Origin)); mark > 0 {
			return v.Seq > mark
		}
	}
	return v.Published >= since
}
