package journal

import (
	"slices"
	"time"

	"hearsay/peer/internal/position"
	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

// selection is what a reader wants, and what it has had of values.
type selection struct {
	filters    []wire.Filter // the topics that it wants; nil selects all
	changing   *filterSet    // its filters, once Refilter was called; nil until then
	raw        bool          // it gets every message of the log as it is, and nothing from the table
	current    bool          // it gets the values that the table has, too
	deletions  bool          // it gets the table's deletions among the current values
	recalls    bool          // it began with all that is kept, which includes values that are older than the log
	lanes      bool          // it gets transient messages too
	beforeLane bool          // it has read while there was no lane

	seen     values.Seen // the last value that it got of each topic
	revision uint64      // it has looked at the table's changes up to this revision
	opening  uint64      // it looks at the changes up to this revision before it reads the log
	closing  uint64      // it began with the changes up to this revision, and looks at them at the end of the log

	skips   bool      // it has passed over a message
	skipped []skipped // origins in which its position has yet to pass over messages
	newest  time.Time // when the newest message was published that it has passed over

	atEnd bool // its last Read has left nothing
}

type skipped struct {
	origin    *Origin
	seq       uint64
	published time.Duration
}

// Raw has r get copies of values and values that have lost, too: every message that the peer has taken, and no other.
func (r *Reader) Raw() { r.selection.raw = true }

// CatchUp has r get the current values after the messages that wait for it, so that they replace none of those.
func (r *Reader) CatchUp() {
	r.selection.closing = r.selection.opening
	r.selection.opening = 0
}

// SelectDeletions has r get the deletions that the table remembers among the current values.
func (r *Reader) SelectDeletions() { r.selection.deletions = true }

// Opening reports whether r has yet to read current values with which it began.
func (r *Reader) Opening() bool {
	return r.selection.revision < max(r.selection.opening, r.selection.closing)
}

// matches reports whether filters select a topic. Without any they select all that are not hidden.
func matches(filters []wire.Filter, topic string, hidden bool) bool {
	return len(filters) == 0 && !hidden || slices.ContainsFunc(filters, func(f wire.Filter) bool { return f.Match(topic) })
}

// skip notes that r has passed over a message. The next checkpoint moves its position.
func (r *Reader) skip(o *Origin, e *Entry) {
	r.selection.skips = true
	if r.tracking.active {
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
	r.tracking.checkpointDue = true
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
