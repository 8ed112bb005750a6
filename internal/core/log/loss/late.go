package loss

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// lateArrival summarizes messages that reached some peer long after they were published, for example when a partition healed.
// They matter to a reader whose position no longer lists their publisher. Such a position assumes that all messages before a
// certain time were read, which is wrong for these.
type lateArrival struct {
	published time.Duration // when the oldest of the messages was published
	arrived   time.Duration // when the last of the messages arrived
}

var noLateArrival = lateArrival{LongAgo, LongAgo}

// lateArrivals holds all late arrivals that a peer knows of. Recent ones have separate entries, because merging loses
// precision. If one delay on Monday and one on Friday were merged, a message from Monday would seem to have arrived on Friday.
// Readers would then get false warnings of loss.
type lateArrivals struct {
	recent []lateArrival // sorted by arrival time; no entry covers another
	older  lateArrival   // one summary of all entries that arrived more than twice the retention time ago
	hereAt time.Duration // when a message last arrived late at this peer
}

// lateAfter is how long a message may take before it counts as a late arrival.
const lateAfter = time.Second

func (l lateArrival) fact() fact {
	return fact{kind: wire.NoteLate, at: l.published, second: l.arrived}
}

// covers reports whether l includes other, within a tolerance.
func (l lateArrival) covers(other lateArrival) bool {
	return other.arrived <= l.arrived+lateAfter && other.published >= l.published-lateAfter
}

// add inserts l, and reports whether l contained new information, and whether two entries were merged at the limit.
func (all *lateArrivals) add(l lateArrival, limit int) (isNews, merged bool) {
	if slices.ContainsFunc(all.recent, func(x lateArrival) bool { return x.covers(l) }) {
		return false, false
	}
	list := slices.DeleteFunc(all.recent, func(x lateArrival) bool { return x.arrived <= l.arrived && x.published >= l.published })
	list = append(list, l)
	slices.SortFunc(list, func(a, b lateArrival) int { return cmp.Compare(a.arrived, b.arrived) })
	merged = len(list) > limit
	if merged {
		closest := 1
		for i := 2; i < len(list); i++ {
			if list[i].arrived-list[i-1].arrived < list[closest].arrived-list[closest-1].arrived {
				closest = i
			}
		}
		list[closest].published = min(list[closest].published, list[closest-1].published)
		list = slices.Delete(list, closest-1, closest)
	}
	all.recent = list
	return true, merged
}

// mergeOlderThan merges the entries that arrived before the given time into all.older.
func (all *lateArrivals) mergeOlderThan(then time.Duration) {
	for len(all.recent) > 0 && all.recent[0].arrived < then {
		all.addOlder(all.recent[0])
		all.recent = all.recent[1:]
	}
}

// addOlder merges l into all.older, and reports whether l contained new information.
func (all *lateArrivals) addOlder(l lateArrival) bool {
	switch {
	case all.older == noLateArrival:
		all.older = l
	case all.older.covers(l):
		return false
	default:
		all.older = lateArrival{min(all.older.published, l.published), max(all.older.arrived, l.arrived)}
	}
	return true
}

// spans reports whether l may include a message for which published < before and arrived >= after. Both comparisons have a
// tolerance of lateAfter, because l also stands for entries that differed from it by that much.
func (l lateArrival) spans(before, after time.Duration) bool {
	return l != noLateArrival && l.published-lateAfter < before && l.arrived+lateAfter >= after
}

// anyRecentSpans reports whether lateArrival.spans is true for any recent late arrival.
func (all *lateArrivals) anyRecentSpans(before, after time.Duration) bool {
	return slices.ContainsFunc(all.recent, func(l lateArrival) bool { return l.spans(before, after) })
}

func (all *lateArrivals) facts() (facts []fact) {
	for _, l := range all.recent {
		facts = append(facts, l.fact())
	}
	if all.older != noLateArrival {
		facts = append(facts, all.older.fact())
	}
	return facts
}

// isLate reports whether a message counts as late if this peer first learns of it now. A newly started peer is expected to
// backfill old messages. So messages from before its start do not count until goneAtNeighborWait after its first contact with a
// neighbor.
func (e *Evidence) isLate(published, now time.Duration) bool {
	informed := e.informedAt < now-goneAtNeighborWait
	return now-published > lateAfter && (published >= 0 || informed)
}

// Arrived records that a message has just arrived. The message is either new, or the first backfilled message of its publisher.
//
// In a mesh with disks, a machine that restarts after the others can bring old messages, and those count as late. The exception
// is the messages that were published during this peer's own downtime, while this peer is still catching up on them.
func (e *Evidence) Arrived(published, now time.Duration) {
	if now-published <= lateAfter {
		return
	}
	d := &e.disks
	returns := d.inMesh && (published < d.lastSaved || now-d.joinedAt > goneAtNeighborWait)
	if returns || e.isLate(published, now) {
		e.late.hereAt = now
		e.arrivedLate(lateArrival{published, now})
	}
}

// LateAt returns when a message last arrived late at this peer, or LongAgo if no message has.
func (e *Evidence) LateAt() time.Duration { return e.late.hereAt }

// arrivedLate records a late arrival, and forwards it to the neighbors if it is new.
func (e *Evidence) arrivedLate(l lateArrival) {
	var isNews, merged bool
	if l.arrived < e.now-2*e.retain {
		isNews = e.late.addOlder(l)
	} else {
		isNews, merged = e.late.add(l, e.limits.late)
	}
	if merged {
		e.overflow(limitLate)
	}
	if isNews {
		e.share(l.fact())
	}
}
