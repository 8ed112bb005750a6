package replica

import (
	"cmp"
	"slices"
	"time"
)

// askEvery is how often we repeat an unanswered query whether a neighbor holds our messages. It is longer than most syncs of
// an SD card, and much shorter than a caller's timeout.
const askEvery = 250 * time.Millisecond

// askAtLeastEvery is the longest interval between repeats of a query. The interval grows with the query's age, because queries
// also use bandwidth on a slow link.
const askAtLeastEvery = time.Second

// askAllEvery makes every Nth query go to all neighbors, to find out again which of them answer fastest.
const askAllEvery = 64

// Poll counts the neighbors that hold a range of messages.
type Poll struct {
	Range
	needed  int // how many neighbors must hold the range
	holders []*link
	began   time.Time // when the first query was sent
	askAt   time.Time // when to repeat the query; zero if none was sent yet
	ended   bool
}

// Begin starts a poll that needs the given number of neighbors. The caller must call Ask in the same turn.
func (s *State) Begin(r Range, needed int) *Poll {
	p := &Poll{Range: r, needed: needed}
	s.polls = append(s.polls, p)
	return p
}

// End ends a poll.
func (p *Poll) End() { p.ended = true }

// Copies returns how many neighbors hold the range. If onlyDisks is true, it counts only neighbors with a data folder.
func (p *Poll) Copies(onlyDisks bool) (count int) {
	for _, l := range p.holders {
		if l.counts(onlyDisks) {
			count++
		}
	}
	return count
}

func (l *link) counts(onlyDisks bool) bool { return l.askable && !l.down && (l.saves || !onlyDisks) }

// DiskInReach reports whether a neighbor has a data folder.
func (s *State) DiskInReach() bool {
	return slices.ContainsFunc(s.links, func(l *link) bool { return l.counts(true) })
}

func (s *State) onHolds(l *link, r Range) {
	replaced := func(other *link) bool { return other.down || other.addr == l.addr }
	for _, p := range s.polls {
		if r.covers(p.Range) {
			p.holders = append(slices.DeleteFunc(p.holders, replaced), l)
			l.quick = l.quick || len(p.holders) <= p.needed
		}
	}
}

// Ask queues the queries that are due, and returns when the next ones are due. The zero time means never.
func (s *State) Ask(now time.Time, onlyDisks bool) (next time.Time) {
	s.polls = slices.DeleteFunc(s.polls, func(p *Poll) bool { return p.ended })
	var fresh []Range
	needed := 0
	for _, p := range s.polls {
		switch {
		case p.askAt.IsZero():
			fresh = append(fresh, p.Range)
			needed = max(needed, p.needed)
			p.began = now
			p.askAt = now.Add(askEvery)
		case s.changed || !now.Before(p.askAt):
			s.askAll(p.Range, p.holders, onlyDisks)
			p.askAt = now.Add(min(max(now.Sub(p.began)/16, askEvery), askAtLeastEvery))
		}
		if next.IsZero() || p.askAt.Before(next) {
			next = p.askAt
		}
	}
	s.changed = false
	for _, r := range merge(fresh) {
		s.askQuickest(r, needed, onlyDisks)
	}
	return next
}

func (s *State) askQuickest(r Range, needed int, onlyDisks bool) {
	quick := slices.DeleteFunc(slices.Clone(s.links), func(l *link) bool { return !l.quick || !l.counts(onlyDisks) })
	if s.asked++; len(quick) < needed || s.asked%askAllEvery == 0 {
		s.askAll(r, nil, onlyDisks)
		return
	}
	for _, l := range quick[:needed] {
		l.send(noteWant, r)
	}
}

func (s *State) askAll(r Range, except []*link, onlyDisks bool) {
	for _, l := range s.links {
		if l.counts(onlyDisks) && !slices.Contains(except, l) {
			l.quick = false
			l.send(noteWant, r)
		}
	}
}

// merge joins overlapping and adjacent ranges, in place.
func merge(ranges []Range) []Range {
	slices.SortFunc(ranges, func(a, b Range) int {
		return cmp.Or(cmp.Compare(a.Publisher, b.Publisher), cmp.Compare(a.First, b.First))
	})
	merged := ranges[:0]
	for _, r := range ranges {
		if i := len(merged) - 1; i >= 0 && merged[i].Publisher == r.Publisher && r.First <= merged[i].Last+1 {
			merged[i].Last = max(merged[i].Last, r.Last)
		} else {
			merged = append(merged, r)
		}
	}
	return merged
}
