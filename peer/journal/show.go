package journal

import (
	"slices"
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/internal/position"
	"hearsay/peer/internal/values"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// This file decides what a reader is shown of the messages that it reads. Its cursor moves over the others, and so does its
// position. Of a topic's values a reader gets only rising ones, and in the end the table's.

// selection is what a reader wants, and what it has had of values.
type selection struct {
	filters    []wire.Filter // nil selects all
	changing   *filterSet    // takes their place: see Refilter
	raw        bool          // it gets every message of the log as it is, and nothing from the table
	current    bool          // it gets the values that the table has, too
	deletions  bool          // and with them its deletions
	recalls    bool          // it began with all that is kept, which includes values that are older than the log
	lanes      bool          // it gets transient messages too
	beforeLane bool          // it has read while there was no lane

	seen     values.Seen // the last value that it got of each topic
	revision uint64      // of the table: it has looked at the changes up to this one
	opening  uint64      // it looks at those up to this one before it reads the log
	closing  uint64      // or, in place of that, when it has read the log to its end

	skips   bool      // it has passed over a message
	skipped []skipped // origins in which its position has yet to pass over messages
	newest  time.Time // when the newest of those was published

	atEnd bool // its last Read has left nothing
}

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

type skipped struct {
	origin    *Origin
	seq       uint64
	published time.Duration
}

// carrier is the message of the log that brought a value, where that is a copy.
type carrier struct {
	origin    wire.Origin
	seq       uint64
	published time.Time
}

// logged is the message by which a position moves behind m. Its seq is 0 if m is from the table.
func (m *Message) logged() carrier {
	switch {
	case m.Current, m.Transient:
		return carrier{}
	case m.carrier != nil:
		return *m.carrier
	}
	return carrier{m.Origin, m.Seq, m.Published.Add(-m.ahead)}
}

// Raw has r get copies of values and values that have lost, too: every message that the peer has taken, and no other.
func (r *Reader) Raw() { r.selection.raw = true }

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

// CatchUp has r get the current values after the messages that wait for it, so that they replace none of those.
func (r *Reader) CatchUp() {
	r.selection.closing = r.selection.opening
	r.selection.opening = 0
}

// SelectDeletions has r get the deletions that the table remembers among the current values.
func (r *Reader) SelectDeletions() { r.selection.deletions = true }

// matches reports whether filters select a topic. Without any they select all that are not hidden.
func matches(filters []wire.Filter, topic string, hidden bool) bool {
	return len(filters) == 0 && !hidden || slices.ContainsFunc(filters, func(f wire.Filter) bool { return f.Match(topic) })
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
	if e.head == 0 && r.selection.filters != nil {
		r.skip(o, e)
		return list
	}
	list = append(list, Message{Origin: o.ID, Seq: e.Seq, Name: o.Name, Hops: int(e.Hops), Text: c.Text(e)})
	m := &list[len(list)-1]
	pr.clock.dateMessage(m, e.Published)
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
	m.Kept = h.Version > 0
	m.version = h.Version
	m.TTL = h.TTL
	if r.selection.raw {
		m.Copy = h.Of.Seq > 0
		return true
	}
	if h.TTL > 0 && pr.clock.now()-e.Published+h.Of.Age >= h.TTL {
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
	return pr.values.table.Unlogged() > r.selection.revision || r.loss.FromPast || r.loss.Missed > 0 || r.loss.Gaps > 0 || r.files.hasPaged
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

// skip notes that r has passed over a message. The next checkpoint moves its position.
func (r *Reader) skip(o *Origin, e *Entry) {
	r.selection.skips = true
	if r.tracking.tracked {
		r.skipTo(o, e.Seq, e.Published)
	}
}

func (r *Reader) skipTo(o *Origin, seq uint64, published time.Duration) {
	s := &r.selection
	m := r.upTo(o)
	if m.skippedAt >= len(s.skipped) || s.skipped[m.skippedAt].origin != o {
		m.skippedAt = len(s.skipped)
		s.skipped = append(s.skipped, skipped{})
	}
	s.skipped[m.skippedAt] = skipped{o, seq, published}
	r.tracking.changed = true
}

// passSkipped hands what r has passed over to its next checkpoint.
func (r *Reader) passSkipped() {
	s := &r.selection
	for _, k := range s.skipped {
		if len(r.tracking.passed) >= 2*position.MaxMarks {
			r.tracking.passed = lastOfEach(r.tracking.passed)
		}
		r.pass(k.origin.publisher, k.seq, k.published)
		if published := r.started.Add(k.published); published.After(s.newest) {
			s.newest = published
		}
	}
	clear(s.skipped)
	s.skipped = s.skipped[:0]
}

// lastOfEach returns a new list with the last mark of each publisher.
func lastOfEach(marks []position.Mark) []position.Mark {
	var last []position.Mark
	listed := map[uint64]bool{}
	for _, m := range slices.Backward(marks) {
		if !listed[m.Publisher] {
			listed[m.Publisher] = true
			last = append(last, m)
		}
	}
	slices.Reverse(last)
	return last
}
