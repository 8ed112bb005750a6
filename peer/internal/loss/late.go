package loss

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/wire"
)

// lateArrival sums up messages that reached some peer long after they were published, as when a partition heals. They may lie
// before the time of a position that has dropped publishers.
type lateArrival struct {
	published time.Duration // when the oldest of them was published
	arrived   time.Duration // when the last of them came
}

var noLateArrival = lateArrival{LongAgo, LongAgo}

// lateArrivals are all that a peer knows of. They are kept apart: one sum would say that a message of Monday came on Friday,
// and crowded positions would show a gap for nothing.
type lateArrivals struct {
	recent []lateArrival // in the order in which they came; none covers another
	older  lateArrival   // the sum of those that came more than two retention windows ago, as a watermark
	hereAt time.Duration // when the last one came to this peer
}

// lateAfter is how long a message may take before it counts as a late arrival.
const lateAfter = time.Second

func (l lateArrival) fact() fact {
	return fact{kind: wire.NoteLate, at: l.published, second: l.arrived}
}

// covers reports whether l says about all that other does.
func (l lateArrival) covers(other lateArrival) bool {
	return other.arrived <= l.arrived+lateAfter && other.published >= l.published-lateAfter
}

// add reports whether a late arrival is news.
func (all *lateArrivals) add(l lateArrival, limit int) bool {
	if slices.ContainsFunc(all.recent, func(x lateArrival) bool { return x.covers(l) }) {
		return false
	}
	list := slices.DeleteFunc(all.recent, func(x lateArrival) bool { return x.arrived <= l.arrived && x.published >= l.published })
	list = append(list, l)
	slices.SortFunc(list, func(a, b lateArrival) int { return cmp.Compare(a.arrived, b.arrived) })
	if len(list) > limit {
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
	return true
}

// age sums up the late arrivals that came before then.
func (all *lateArrivals) age(then time.Duration) {
	for len(all.recent) > 0 && all.recent[0].arrived < then {
		all.addOlder(all.recent[0])
		all.recent = all.recent[1:]
	}
}

// addOlder reports whether a late arrival of long ago is news.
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

// spans reports whether a message that was published before one time may have arrived after another. That includes the
// late arrivals that l covers.
func (l lateArrival) spans(before, after time.Duration) bool {
	return l != noLateArrival && l.published-lateAfter < before && l.arrived+lateAfter >= after
}

// cameLate reports whether a recent late arrival spans two times.
func (all *lateArrivals) cameLate(before, after time.Duration) bool {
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

// isLate reports whether a message is late that this peer first hears of now. What was published before the peer started is
// not, while the peer copies what its first neighbors have.
func (e *Evidence) isLate(published, now time.Duration) bool {
	informed := e.informedAt < now-unlikelyFor
	return now-published > lateAfter && (published >= 0 || informed)
}

// Arrived says that a message has come now: a new one, or the first of its publisher as history. Where peers have disks, old ones
// come from a machine that returns late. They are no late arrivals while this peer copies what it has missed itself.
func (e *Evidence) Arrived(published, now time.Duration) {
	if now-published <= lateAfter {
		return
	}
	d := &e.disks
	returns := d.inMesh && (published < d.lastSaved || now-d.joinedAt > unlikelyFor)
	if returns || e.isLate(published, now) {
		e.late.hereAt = now
		e.arrivedLate(lateArrival{published, now})
	}
}

// LateAt is when a message last arrived late at this peer; LongAgo if none has.
func (e *Evidence) LateAt() time.Duration { return e.late.hereAt }

// arrivedLate adds to the late arrivals, and passes news on.
func (e *Evidence) arrivedLate(l lateArrival) {
	var isNews bool
	if l.arrived < e.now-2*e.retain {
		isNews = e.late.addOlder(l)
	} else {
		isNews = e.late.add(l, e.limits.late)
	}
	if isNews {
		e.share(l.fact())
	}
}
