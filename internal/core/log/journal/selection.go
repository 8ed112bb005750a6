package journal

import (
	"slices"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/position"
	"hearsay/internal/core/wire"
)

// selection contains a reader's filters and options, and tracks which kept values the reader has
// received.
type selection struct {
	filters    []wire.Filter // the reader's topic filters; nil selects all messages
	changing   *filterSet    // replaces filters after the first call of Refilter; nil until then
	narrowed   bool          // a filter was removed, so seen may have topics that no filter matches
	raw        bool          // the reader gets every log message unchanged, and nothing from the table of values
	current    bool          // the reader also gets the table's current values
	deletions  bool          // the current values include the table's deletions
	recalls    bool          // the reader came from Log.History, so it also gets values that are older than the log
	lanes      bool          // the reader also gets transient messages
	beforeLane bool          // the reader has read before the log of transient messages existed
	laneAge    time.Duration // the reader begins with the transient messages up to this age

	seen     values.Seen // the last value that the reader received for each topic
	revision uint64      // the reader has processed the table's changes up to this revision
	expired  uint64      // the reader has received the expiries of its values up to this revision, which may be ahead of revision
	opening  uint64      // the table revision up to which the reader gets values before any log message
	closing  uint64      // like opening, but it gets them after its backlog; see Reader.CatchUp
	recall   *recall     // nil unless the reader has yet to get values because of Recall

	skips   bool      // the reader has skipped at least one message
	skipped []skipped // for each origin, the last skipped message that is not yet in a checkpoint
	newest  time.Time // the publication time of the newest skipped message

	awaitsEarly bool // the reader waits for the message of a value in the table (early.go)
	atEnd       bool // the last Read returned all remaining messages
}

type skipped struct {
	origin    *Origin
	seq       uint64
	published time.Duration
}

// Raw makes r receive exactly the messages that the peer has accepted. They include superseded
// values, and the copies of values that old logs contain. r receives nothing from the table of values.
func (r *Reader) Raw() { r.selection.raw = true }

// CatchUp makes r receive the current values after its backlog of messages, not before. A reader
// never gets a value that is older than one it already has. So if the current values came first, r
// would skip the earlier updates in its backlog.
func (r *Reader) CatchUp() {
	r.selection.closing = r.selection.opening
	r.selection.opening = 0
}

// SelectDeletions makes r receive the table's deletions together with the current values.
func (r *Reader) SelectDeletions() { r.selection.deletions = true }

// Opening reports whether r has yet to read some of the values that were current when [Log.Select]
// was called.
func (r *Reader) Opening() bool {
	return r.selection.revision < max(r.selection.opening, r.selection.closing)
}

// matches reports whether one of the filters matches topic. An empty list matches every topic that
// is not hidden.
func matches(filters []wire.Filter, topic string, hidden bool) bool {
	return len(filters) == 0 && !hidden || slices.ContainsFunc(filters, func(f wire.Filter) bool { return f.Match(topic) })
}

// skip records that r has skipped the message e. The next checkpoint advances the position of r
// past e.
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

// passSkipped adds the messages that r has skipped to its next checkpoint.
func (r *Reader) passSkipped() {
	s := &r.selection
	for _, k := range s.skipped {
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
