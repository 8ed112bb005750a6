package timing

import (
	"cmp"
	"slices"
	"time"
)

// LateArrival summarizes messages that reached some peer long after they were published, for example when a partition healed.
// They matter to a reader whose position no longer lists their publisher. Such a position assumes that all messages before a
// certain time were read, which is wrong for these.
type LateArrival struct {
	Published time.Duration // when the oldest of the messages was published
	Arrived   time.Duration // when the last of the messages arrived
}

var noLateArrival = LateArrival{LongAgo, LongAgo}

// LateArrivals is the table of all late arrivals that a peer knows of. Recent ones have separate entries, because merging loses
// precision. If one delay on Monday and one on Friday were merged, a message from Monday would seem to have arrived on Friday.
// Readers would then get false warnings of loss.
type LateArrivals struct {
	recent []LateArrival // sorted by arrival time; no entry covers another
	older  LateArrival   // one summary of all entries that arrived more than twice the retention time ago
}

// LateAfter is how long a message may take before it counts as a late arrival.
const LateAfter = time.Second

// covers reports whether l includes other, within a tolerance.
func (l LateArrival) covers(other LateArrival) bool {
	return other.Arrived <= l.Arrived+LateAfter && other.Published >= l.Published-LateAfter
}

// NewLateArrivals returns an empty table.
func NewLateArrivals() LateArrivals { return LateArrivals{older: noLateArrival} }

// Add inserts l, and reports whether l contained new information, and whether two entries were merged at the limit. If l arrived
// before recentFrom, it gets no entry of its own.
func (all *LateArrivals) Add(l LateArrival, recentFrom time.Duration, limit int) (isNews, merged bool) {
	if l.Arrived < recentFrom {
		return all.addOlder(l), false
	}
	return all.addRecent(l, limit)
}

// addRecent is Add for a late arrival that gets its own entry.
func (all *LateArrivals) addRecent(l LateArrival, limit int) (isNews, merged bool) {
	if slices.ContainsFunc(all.recent, func(x LateArrival) bool { return x.covers(l) }) {
		return false, false
	}
	list := slices.DeleteFunc(all.recent, func(x LateArrival) bool { return x.Arrived <= l.Arrived && x.Published >= l.Published })
	list = append(list, l)
	slices.SortFunc(list, func(a, b LateArrival) int { return cmp.Compare(a.Arrived, b.Arrived) })
	merged = len(list) > limit
	if merged {
		closest := 1
		for i := 2; i < len(list); i++ {
			if list[i].Arrived-list[i-1].Arrived < list[closest].Arrived-list[closest-1].Arrived {
				closest = i
			}
		}
		list[closest].Published = min(list[closest].Published, list[closest-1].Published)
		list = slices.Delete(list, closest-1, closest)
	}
	all.recent = list
	return true, merged
}

// MergeOlderThan merges the entries that arrived before the given time into all.older.
func (all *LateArrivals) MergeOlderThan(then time.Duration) {
	for len(all.recent) > 0 && all.recent[0].Arrived < then {
		all.addOlder(all.recent[0])
		all.recent = all.recent[1:]
	}
}

// addOlder merges l into all.older, and reports whether l contained new information.
func (all *LateArrivals) addOlder(l LateArrival) bool {
	switch {
	case all.older == noLateArrival:
		all.older = l
	case all.older.covers(l):
		return false
	default:
		all.older = LateArrival{min(all.older.Published, l.Published), max(all.older.Arrived, l.Arrived)}
	}
	return true
}

// spans reports whether l may include a message for which published < before and arrived >= after. Both comparisons have a
// tolerance of LateAfter, because l also stands for entries that differed from it by that much.
func (l LateArrival) spans(before, after time.Duration) bool {
	return l != noLateArrival && l.Published-LateAfter < before && l.Arrived+LateAfter >= after
}

// Spans reports whether a late message may have been published before one time, and have arrived at or after another.
func (all *LateArrivals) Spans(before, after time.Duration) bool {
	return all.older.spans(before, after) || all.RecentSpans(before, after)
}

// RecentSpans is like Spans, but ignores the summary of the older entries.
func (all *LateArrivals) RecentSpans(before, after time.Duration) bool {
	return slices.ContainsFunc(all.recent, func(l LateArrival) bool { return l.spans(before, after) })
}

// All yields the recent entries, and then the summary of the older ones if there are any.
func (all *LateArrivals) All(yield func(LateArrival) bool) {
	for _, l := range all.recent {
		if !yield(l) {
			return
		}
	}
	if all.older != noLateArrival {
		yield(all.older)
	}
}
