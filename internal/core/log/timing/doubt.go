package timing

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/planted"
)

// Running peers measure the ages of messages without wall clocks. A wall clock is needed only after a restart, to estimate how
// long the data folder was off. That estimate can be wrong: the only certainty is that the downtime is not negative. So a peer
// tells its neighbors how much of its messages' ages is estimated. This uncertainty is called a doubt.

// Doubt records that some messages may be newer than their timestamps say. A peer that restarts must estimate its downtime from
// the wall clock. If the estimate is too long, its saved messages seem older than they are.
type Doubt struct {
	Until  time.Duration // the doubt applies to the messages that are dated at this time or earlier
	By     time.Duration // the largest possible error in the date of an affected message
	Latest time.Duration // no affected message was published later than this time
}

// covers reports whether d includes other, within a tolerance.
func (d Doubt) covers(other Doubt) bool {
	return other.Until <= d.Until+DateError && other.Latest <= d.Latest+DateError && other.By <= d.By
}

// After returns d as it applies after another restart. outage is the estimated downtime, which adds to the possible error.
func (d Doubt) After(outage time.Duration) Doubt {
	return Doubt{Until: d.Until, By: Bounded(d.By + outage), Latest: Bounded(d.Latest + outage)}
}

// Doubts describes the uncertainty of the publication times in one peer's log. The zero value means no uncertainty.
type Doubts struct {
	list []Doubt // sorted by Doubt.Until
}

// All returns the doubts, oldest first. The caller must not change the list.
func (all *Doubts) All() []Doubt { return all.list }

// Concern reports whether a message with the timestamp published may really be newer, because that timestamp is an estimate.
// The comparison has a tolerance of Slack, because the message and the note that reported the uncertainty can have different
// delays in transit.
func (all *Doubts) Concern(published time.Duration) bool {
	return len(all.list) > 0 && published <= all.list[len(all.list)-1].Until+Slack
}

// Latest returns the latest possible publication time of a message with the given date.
func (all *Doubts) Latest(published time.Duration) time.Duration {
	latest := published
	for _, d := range all.list {
		if published <= d.Until+Slack && !planted.On(planted.TrustGuesses) {
			latest = max(latest, min(published+d.By, d.Latest))
		}
	}
	return latest
}

// Add adds d, and reports whether d contained new information, and whether two entries were merged at the limit.
//
// If the list exceeds its limit, two adjacent entries are merged into one with the larger error. Add picks the pair with
// the lowest cost: the difference between their errors, divided by their age. Old entries are cheap to merge, because they
// rarely affect new readers.
func (all *Doubts) Add(d Doubt, now time.Duration, limit int) (isNews, merged bool) {
	if slices.ContainsFunc(all.list, func(known Doubt) bool { return known.covers(d) }) {
		return false, false
	}
	list := slices.DeleteFunc(all.list, func(known Doubt) bool {
		return known.Until <= d.Until && known.Latest <= d.Latest && known.By <= d.By
	})
	list = append(list, d)
	slices.SortStableFunc(list, func(a, b Doubt) int { return cmp.Compare(a.Until, b.Until) })
	merged = len(list) > limit
	if merged {
		cost := func(i int) float64 {
			age := max(now-max(list[i-1].Latest, list[i].Latest), 0) + time.Second
			return float64((list[i-1].By - list[i].By).Abs()) / float64(age)
		}
		pick := 1
		for i := 2; i < len(list); i++ {
			if cost(i) < cost(pick) {
				pick = i
			}
		}
		list[pick].By = max(list[pick].By, list[pick-1].By)
		list[pick].Latest = max(list[pick].Latest, list[pick-1].Latest)
		list = slices.Delete(list, pick-1, pick)
	}
	all.list = list
	return true, merged
}
