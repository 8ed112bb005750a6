package sessions

import (
	"cmp"
	"fmt"
	"slices"
)

const (
	// maxBacklogs limits the Backlog entries of a session, because each needs its own log reader.
	// Beyond the limit, a backlog that was read to its end is dropped.
	// If there is none, the oldest is dropped, and the session is marked as having lost messages.
	maxBacklogs = 16
	// backlogLife is how many seconds a backlog is kept although all its known messages were delivered.
	// A network partition may have delayed further messages that belong to it.
	backlogLife = 24 * 60 * 60
	// overlap is how many seconds a backlog extends past the start of the session's own subscription to the same filter.
	// The two ranges overlap so that a clock error cannot lose a message between them.
	overlap = 2 * slack
)

// Backlog describes undelivered messages that a session has inherited in a merge.
// A client that moves between peers during a partition leaves two session records, each with its own log position.
// The merged session continues from one position.
// A Backlog keeps the other position, from which the messages that only that record had queued are read.
type Backlog struct {
	ID       string `json:"id"` // a hash of the backlog's initial position and its spans
	Position string `json:"position"`
	Spans    []Span `json:"spans"` // sorted
	Drained  bool   `json:"drained,omitempty"`
}

// Span is the time range of one filter's messages in a backlog.
type Span struct {
	Text  string `json:"filter"`
	Tag   uint64 `json:"tag"`
	From  Second `json:"from,omitempty"`
	Until Second `json:"until"`
}

// Has reports whether a message was sent within the span.
func (s Span) Has(sent Second) bool { return !s.From.Excludes(sent) && sent <= s.Until }

// Over reports whether the backlog can be deleted: it was read to its end, and all its spans ended at least backlogLife ago.
func (b *Backlog) Over(now Second) bool {
	awaits := func(s Span) bool { return !b.Drained || now < s.Until+backlogLife }
	return !slices.ContainsFunc(b.Spans, awaits)
}

// Merge combines the records that different peers have written for one client's session.
// It returns the session to resume, or nil if there is none.
// connection is the current time in microseconds on the new connection's clock, to which Rebase must have converted the records.
// Merge modifies the records.
func Merge(records []*Record, connection uint64) *Record {
	records = slices.DeleteFunc(slices.Clone(records), func(r *Record) bool { return r.Mirror })
	if len(records) == 0 {
		return nil
	}
	slices.SortFunc(records, func(a, b *Record) int {
		return cmp.Or(cmp.Compare(b.Since, a.Since), cmp.Compare(b.Written, a.Written))
	})
	for _, other := range records[1:] {
		records[0].Absorb(other, connection)
	}
	return records[0]
}

// Absorb merges another record into r. now is the time, in microseconds, on the clock of the connection that has the session.
func (r *Record) Absorb(other *Record, now uint64) {
	if other.Mirror || other.Since < r.Floor {
		return
	}
	r.Floor = max(r.Floor, min(other.Floor, r.Since))
	r.Resend = r.Resend || other.Resend
	// Keep only the retained messages that both records list as delivered.
	// Either peer may have sent the client an older one after a newer one.
	r.Values = Intersect(r.Values, other.Values)
	r.ShownElsewhere = append(r.ShownElsewhere, other.Shown)
	for _, removal := range other.Removed {
		r.Removed = Remove(r.Removed, removal)
	}
	r.Filters = slices.DeleteFunc(r.Filters, func(f Filter) bool { return r.voids(f.Text, f.Tag) })
	r.trimBacklogs()
	var spans []Span
	for _, f := range other.Filters {
		if r.voids(f.Text, f.Tag) {
			continue
		}
		if own := r.adopt(f, now); own.First != f.First && own.Queues() && f.Queues() {
			own.Merged = true
			spans = append(spans, Span{f.Text, f.Tag, f.Began, cmp.Or(own.Began, SecondOf(now)) + overlap})
		}
	}
	for _, b := range append(slices.Clip(other.Backlogs), newBacklog(other.Position, spans)) {
		r.addBacklog(b)
	}
	r.trimBacklogs()
}

func (r *Record) voids(filter string, tag uint64) bool {
	upTo := removedUpTo(r.Removed, filter)
	return upTo > 0 && tag <= upTo
}

// adopt adds another record's filter to r. If r already has the filter, adopt copies the options if they are newer. It returns
// r's entry for the filter.
func (r *Record) adopt(f Filter, now uint64) *Filter {
	i, found := slices.BinarySearchFunc(r.Filters, f, byText)
	if !found {
		r.Filters = slices.Insert(r.Filters, i, Filter{Text: f.Text})
	}
	own := &r.Filters[i]
	if found && own.Tag >= f.Tag {
		return own
	}
	if !own.Queues() { // r queued no messages for this filter, so its own subscription starts now.
		own.Grant = Grant{First: now, Began: SecondOf(now)}
	}
	own.Tag = f.Tag
	own.Options = f.Options
	own.ID = f.ID
	return own
}

// addBacklog adds b, unless r already has it. Backlogs with the same position are merged.
func (r *Record) addBacklog(b Backlog) {
	b.Spans = slices.DeleteFunc(b.Spans, func(s Span) bool { return r.voids(s.Text, s.Tag) })
	if len(b.Spans) == 0 || slices.ContainsFunc(r.Backlogs, func(own Backlog) bool { return own.ID == b.ID }) {
		return
	}
	if i := slices.IndexFunc(r.Backlogs, func(own Backlog) bool { return own.Position == b.Position }); i >= 0 {
		r.Backlogs[i] = newBacklog(b.Position, union(r.Backlogs[i].Spans, b.Spans))
		return
	}
	r.Backlogs = append(r.Backlogs, b)
}

func newBacklog(position string, spans []Span) Backlog {
	return Backlog{ID: Hash(fmt.Sprint(position, spans)), Position: position, Spans: spans}
}

func union(a, b []Span) []Span {
	all := slices.Clone(a)
	for _, s := range b {
		i, found := slices.BinarySearchFunc(all, s, func(x, y Span) int { return cmp.Compare(x.Text, y.Text) })
		if found {
			all[i] = Span{s.Text, max(s.Tag, all[i].Tag), min(s.From, all[i].From), max(s.Until, all[i].Until)}
		} else {
			all = slices.Insert(all, i, s)
		}
	}
	return all
}

func (r *Record) trimBacklogs() {
	for i := range r.Backlogs {
		b := &r.Backlogs[i]
		b.Spans = slices.DeleteFunc(b.Spans, func(s Span) bool { return r.voids(s.Text, s.Tag) })
	}
	r.Backlogs = slices.DeleteFunc(r.Backlogs, func(b Backlog) bool { return len(b.Spans) == 0 })
	for len(r.Backlogs) > maxBacklogs {
		i := max(slices.IndexFunc(r.Backlogs, func(b Backlog) bool { return b.Drained }), 0)
		r.Gap = r.Gap || !r.Backlogs[i].Drained
		r.Backlogs = slices.Delete(r.Backlogs, i, i+1)
	}
}
