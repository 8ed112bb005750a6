package sessions

import (
	"math"
	"slices"
)

const (
	// slack is how many seconds two peers may disagree about an age.
	slack = 1
	// maxRemoved limits how many unsubscribes a session remembers. If an older one is forgotten, a stale record can restore its
	// filter.
	maxRemoved = 256
)

// Second is a time in seconds on a connection's clock. Whole seconds are used because they compress well. Zero means unknown.
type Second int64

// SecondOf converts microseconds to a Second, rounding down.
func SecondOf(micros uint64) Second { return Second(micros / 1e6) }

// Excludes reports whether a message was sent before a subscription that began at s.
func (s Second) Excludes(sent Second) bool { return s != 0 && sent < s-slack }

// Grant records which connections subscribed to a filter, and when. A merge uses it to order subscribes and unsubscribes.
type Grant struct {
	// Tag increases with each connection that subscribes to the filter.
	Tag uint64 `json:"tag,omitempty"`
	// First identifies the start of the subscription. If two records have the same First, their positions have tracked the
	// filter from the same starting point.
	First uint64 `json:"first,omitempty"`
	Began Second `json:"began,omitempty"`
}

// Removal records an unsubscribe. It cancels the filter's grants up to and including Tag.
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

// Remove adds a removal to a list.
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

// Rebase converts the record's times to another clock. written is the time on that clock, in microseconds, at which the record
// was written. exact is false if the record's age spans a restart and so depends on wall clocks. In that case the filters'
// start times are cleared, because a wrong start time could lose messages.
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
