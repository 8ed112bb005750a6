package sessions

import (
	"math"
	"slices"
)

const (
	// slack is how many seconds two peers may disagree about an age.
	slack = 1
	// maxRemoved limits how many unsubscribes a session remembers.
	// Once an unsubscribe is forgotten, merging an old copy of the session can bring that subscription back.
	maxRemoved = 256
)

// Second is a timestamp in whole seconds, on the clock of one client connection. Whole seconds compress well in a stored session.
// Zero means that the time is unknown.
type Second int64

// SecondOf converts microseconds to a Second, rounding down.
func SecondOf(micros uint64) Second { return Second(micros / 1e6) }

// Excludes reports whether a message published at the time sent is too old for a subscription that began at s.
// It tolerates a clock error of slack seconds, and returns false if s is unknown.
func (s Second) Excludes(sent Second) bool { return s != 0 && sent < s-slack }

// Grant records which connections of a client subscribed to a filter, and when.
// When two copies of a session are merged, it decides whether a subscribe or an unsubscribe came last.
type Grant struct {
	// Tag is the version of the subscription. It rises whenever a later connection subscribes to the filter.
	Tag uint64 `json:"tag,omitempty"`
	// First is the Tag with which the subscription began to queue messages.
	// If two copies of a session have the same First, both have queued this filter's messages from the same point.
	First uint64 `json:"first,omitempty"`
	Began Second `json:"began,omitempty"`
}

// Removal records an unsubscribe from the filter Text. It cancels every subscription to that filter whose Grant.Tag is at most Tag.
type Removal struct {
	Text string `json:"filter"`
	Tag  uint64 `json:"tag"`
}

func removedUpTo(removed []Removal, text string) uint64 {
	if i := slices.IndexFunc(removed, func(r Removal) bool { return r.Text == text }); i >= 0 {
		return removed[i].Tag
	}
	return 0
}

// Remove adds the unsubscribe r to the list removed, and returns the list.
// The list keeps one entry for each filter, and at most maxRemoved entries.
func Remove(removed []Removal, r Removal) []Removal {
	r.Tag = max(r.Tag, removedUpTo(removed, r.Text))
	removed = append(slices.DeleteFunc(removed, func(other Removal) bool { return other.Text == r.Text }), r)
	return removed[max(len(removed)-maxRemoved, 0):]
}

// NewGrant returns the grant for a filter that the session does not have yet.
func NewGrant(removed []Removal, text string, connection uint64, now Second) Grant {
	tag := max(connection, removedUpTo(removed, text)+1)
	return Grant{Tag: tag, First: tag, Began: now}
}

// Renew records that a connection has subscribed to the filter again. queued is true if the old subscription had a QoS above 0.
func (g *Grant) Renew(connection uint64, queued bool) {
	g.Tag = max(g.Tag, connection)
	if !queued {
		g.First = g.Tag
	}
}

// Rebase converts the record's timestamps from the clock of the connection that wrote it to another clock.
// written is when the record was written, in microseconds on the new clock.
// exact is false if written had to be estimated from wall clocks, as after a restart.
// Rebase then clears the subscriptions' start times, because a start time that is too late would skip messages.
func (r *Record) Rebase(written int64, exact bool) {
	shift := Second(math.Round(float64(written-int64(r.Written)) / 1e6))
	move := func(s *Second) {
		if *s == 0 || !exact {
			*s = 0
		} else {
			*s += shift
		}
	}
	for i := range r.Filters {
		move(&r.Filters[i].Began)
	}
	for _, b := range r.Backlogs {
		for i := range b.Spans {
			move(&b.Spans[i].From)
			b.Spans[i].Until += shift
		}
	}
}
