package group

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/readers"
)

// Both sides of a partition may add the same filter. The side that adds it later has moved its position past messages of that
// filter which nobody has handled, so the two positions must not be merged. Each progress record therefore says when its added
// filters were added. The earliest addition of a filter wins. The other side's records stay valid for their other filters.

// stamp is the time at which a filter was added. It is the text of a position without publishers, because any peer can convert
// such a time to its own clock.
//
// The empty stamp is the earliest. It stands for a filter whose position comes from a start record, or from release 0.7.0.
type stamp string

// additions has the stamps of the filters that were added to a group. It omits empty stamps, and is never modified.
type additions map[string]stamp

// order compares the times of two stamps that are not empty.
type order func(a, b stamp) int

// position parses the stamp. Parsing cannot fail, because a board contains only valid records.
func (s stamp) position() *journal.Position {
	p, _ := journal.ParsePosition(string(s))
	return &p
}

// byWallClock is an order for display. A wrong clock can reverse it, so no shard is opened by it.
func byWallClock(a, b stamp) int { return a.position().Made.Compare(b.position().Made) }

func (a additions) valid() bool {
	for _, s := range a {
		if _, err := journal.ParsePosition(string(s)); err != nil {
			return false
		}
	}
	return true
}

// with returns a copy in which the given filters have the stamp s.
func (a additions) with(filters []string, s stamp) additions {
	all := additions{}
	maps.Copy(all, a)
	for _, filter := range filters {
		all[filter] = s
	}
	return all
}

// reading is what a shard's position is valid for: some filters, each from the time of its addition.
type reading struct {
	filters []string
	added   additions
}

// digest identifies the reading in a record's topic.
func (r reading) digest() string {
	texts := slices.Clone(r.filters)
	for _, filter := range slices.Sorted(maps.Keys(r.added)) {
		texts = append(texts, filter, string(r.added[filter]))
	}
	return digest(texts)
}

// shares returns the filters of record e, without those that e reads from another addition than r does.
func (r reading) shares(e *entry) []string {
	if len(r.added) == 0 && len(e.Added) == 0 {
		return e.Filters
	}
	return slices.DeleteFunc(slices.Clone(e.Filters), func(filter string) bool {
		return e.Added[filter] != r.added[filter] && slices.Contains(r.filters, filter)
	})
}

// stamps returns the different stamps that a filter has in a shard's records, sorted by text.
func (b board) stamps(start *record, shard int, filter string) (list []stamp) {
	for _, e := range b {
		switch {
		case e.Shard != shard || !slices.Contains(e.Filters, filter):
		case e.follows(start.Start):
			list = append(list, e.Added[filter])
		default: // The record's start has lost. Only the winning start is certain to precede that side's addition.
			list = append(list, "")
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// reading returns the given filters with their earliest additions in a shard.
func (b board) reading(start *record, shard int, filters []string, earlier order) reading {
	r := reading{filters: filters}
	for _, filter := range without(filters, start.Filters) {
		if list := b.stamps(start, shard, filter); len(list) > 0 && list[0] != "" {
			r.added = r.added.with([]string{filter}, slices.MinFunc(list, earlier))
		}
	}
	return r
}

// rivals orders the stamps of filters that were added more than once. There are normally none.
type rivals struct {
	stamps    []stamp
	placing   []placing // one entry for each stamp, once they have settled
	changedAt time.Time // when the field stamps last changed
	pending   bool      // the stamps cannot be ordered yet
	unsure    bool      // the order of the stamps is in doubt, and no member has been told yet
}

// rivalStamps returns the stamps of each filter that has several in one shard, sorted by text.
func (b board) rivalStamps(start *record) (all []stamp) {
	for _, e := range b {
		for filter := range e.Added {
			if list := b.stamps(start, e.Shard, filter); len(list) > 1 && list[0] != "" {
				all = append(all, list...)
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// earlier is the order by the mesh's clocks. It must not be used while r.pending is true.
func (r *rivals) earlier(a, b stamp) int {
	made := func(s stamp) time.Time { return r.placing[slices.Index(r.stamps, s)].made }
	return cmp.Or(made(a).Compare(made(b)), strings.Compare(string(a), string(b)))
}

// tendAdditions finds the earliest addition of each filter, and makes the shards that read from a later one reopen. changed is true
// if the board has changed since the last call.
func (g *group) tendAdditions(now time.Time, changed bool) {
	r := &g.rivals
	if len(g.starts.all) == 0 || !changed && !r.pending {
		return
	}
	start := &g.starts.all[0].record
	if stamps := g.board.rivalStamps(start); !slices.Equal(stamps, r.stamps) {
		*r = rivals{stamps: stamps, changedAt: now, pending: len(stamps) > 0, unsure: r.unsure}
	}
	if r.pending && !g.placeRivals(now) {
		return
	}
	for _, s := range g.shards {
		if s != nil && s.cursor != nil && s.start == start.Start && s.hasLost(start) {
			s.yielding = true
		}
	}
}

// placeRivals converts the stamps to this peer's clock. It reports false while that needs more time.
func (g *group) placeRivals(now time.Time) (placed bool) {
	r, log := &g.rivals, g.peer.cfg.Log
	if !g.peer.passed(now, r.changedAt.Add(settleFor)) {
		return false
	}
	for _, s := range r.stamps[len(r.placing):] {
		r.placing = append(r.placing, newPlacing(now, log, string(s)))
	}
	if !placeAll(r.placing, log) {
		g.poll(now)
		return false
	}
	r.pending = false
	r.unsure = slices.ContainsFunc(r.placing, func(p placing) bool {
		return p.made.IsZero() || slices.ContainsFunc(r.placing, func(other placing) bool { return p.isTooCloseTo(&other) })
	})
	return true
}

// hasLost reports whether one of the shard's filters has an earlier addition than the one from which the shard reads.
func (s *shard) hasLost(start *record) bool {
	g := s.group
	won := g.board.reading(start, s.index, s.reading.filters, g.rivals.earlier)
	return slices.ContainsFunc(g.board.known(start, s.index, s.reading.filters), func(filter string) bool {
		return won.added[filter] != s.reading.added[filter]
	})
}

// reportUnsureOrder gives the holder a gap if the group may have chosen the later of two additions.
func (s *shard) reportUnsureOrder() {
	if r := &s.group.rivals; r.unsure {
		r.unsure = false
		s.holder.lose(readers.Losses{Gaps: 1}, journal.GapUnknown)
	}
}
