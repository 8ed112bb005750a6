package sessions

import (
	"math"
	"slices"
)

const (
	// slack is how many seconds two peers may be wrong about an age.
	slack = 1
	// maxRemoved bounds the removals that a session remembers. A stale record can bring back the filter of an older one.
	maxRemoved = 256
)

// Second is a time by a connection's clock. Whole seconds compress well. Zero is unknown.
type Second int64

// SecondOf rounds microseconds down.
func SecondOf(micros uint64) Second { return Second(micros / 1e6) }

// Excludes reports whether a message was sent before a subscription that began at s.
func (s Second) Excludes(sent Second) bool { return s != 0 && sent < s-slack }

// Grant is the history of a filter.
type Grant struct {
	// Tag rises with each connection that subscribes to it.
	Tag uint64 `json:"tag,omitempty"`
	// First is the same in records whose positions have served the filter from the same beginning.
	First uint64 `json:"first,omitempty"`
	Began Second `json:"began,omitempty"`
}

// Removal voids the grants of a filter up to a tag.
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

// NewGrant is that of a filter which the session does not have.
func NewGrant(removed []Removal, text string, connection uint64, now Second) Grant {
	tag := max(connection, removedUpTo(removed, text)+1)
	return Grant{Tag: tag, First: tag, Began: now}
}

// Renew notes that a connection has subscribed to the filter again.
func (g *Grant) Renew(connection uint64, queued bool) {
	g.Tag = max(g.Tag, connection)
	if !queued {
		g.First = g.Tag
	}
}

// Rebase moves the record's times to another clock, by which it was written at the given microsecond. An age that has passed
// through a restart rests on wall clocks, and is not exact. Then the filters lose their beginnings, lest they lose messages.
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
