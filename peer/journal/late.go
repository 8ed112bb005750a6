package journal

import (
	"cmp"
	"slices"
	"time"
)

// Where messages are kept for days, one sum of all late arrivals would say that a message of Monday came on Friday, and crowded
// positions would show a gap for nothing. So a mesh with disks keeps them apart.

// maxLate is how many late arrivals are kept apart. At the limit the two that came closest in time are summed up.
const maxLate = 16

// lateArrivals are in the order in which they came. None is covered by another.
type lateArrivals []lateArrival

// covers reports whether l says about all that other does.
func (l lateArrival) covers(other lateArrival) bool {
	return other.arrived <= l.arrived+lateAfter && other.published >= l.published-lateAfter
}

// add reports whether a late arrival is news.
func (list *lateArrivals) add(l lateArrival) bool {
	if slices.ContainsFunc(*list, func(x lateArrival) bool { return x.covers(l) }) {
		return false
	}
	rest := slices.DeleteFunc(*list, func(x lateArrival) bool { return x.arrived <= l.arrived && x.published >= l.published })
	rest = append(rest, l)
	slices.SortFunc(rest, func(a, b lateArrival) int { return cmp.Compare(a.arrived, b.arrived) })
	if len(rest) > maxLate {
		closest := 1
		for i := 2; i < len(rest); i++ {
			if rest[i].arrived-rest[i-1].arrived < rest[closest].arrived-rest[closest-1].arrived {
				closest = i
			}
		}
		rest[closest].published = min(rest[closest].published, rest[closest-1].published)
		rest = slices.Delete(rest, closest-1, closest)
	}
	*list = rest
	return true
}

// noteHistory looks at the first message of an origin, which has come now as history. Where peers have disks, that is how the
// messages of a machine come that returns late. It is no late arrival while this peer copies what it has missed itself.
func (g *Log) noteHistory(published, now time.Duration) {
	d := &g.disk
	if d.inMesh && (published < d.lastSaved || now-d.joinedAt > unlikelyFor) && now-published > lateAfter {
		g.arrivedLate(published, now)
	}
}

// cameLate reports whether a message that was published before one time may have arrived after another.
func (mem *memory) cameLate(before, after time.Duration) bool {
	matters := func(l lateArrival) bool { return l.arrived+lateAfter >= after && l.published < before }
	return matters(mem.late) || slices.ContainsFunc(mem.lates, matters)
}

// lateFacts are the late arrivals that may still matter to a position.
func (g *Log) lateFacts() (facts []fact) {
	mem := &g.memory
	for _, l := range append(slices.Clip(mem.lates), mem.late) {
		if mem.now-l.arrived < 2*g.retain {
			facts = append(facts, l.fact())
		}
	}
	return facts
}
