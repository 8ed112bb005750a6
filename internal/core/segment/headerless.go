package segment

import (
	"slices"
	"time"
)

// A header says to which run its segment belongs, and stores the hold of that run. If a header is damaged, startup infers both
// from the other headers and from Record.Unshared. The hold of a run begins at the latest Record.Unshared of the earlier runs,
// and moves that time forward by the downtime. Within a run, only acknowledgements move it.

func (s *Segment) hasHeader() bool { return !s.header.opened.IsZero() }

// inferHeaders sets the run and the hold of each segment whose header is damaged. If the segment is not known to belong to the
// run of the next intact header, its run stays zero, and it counts as a run of its own.
func (f *folder) inferHeaders(now time.Time) {
	var run uint64    // the last known run before the segment
	var before ending // the end of the segments before the segment
	for i := range f.Segments {
		s := &f.Segments[i]
		if s.hasHeader() {
			run = s.header.run
			continue
		}
		if i > 0 && f.Segments[i-1].hasHeader() {
			before = f.ending(f.Segments[:i], now)
		}
		first, end, _ := f.endingOf(s)
		rest := f.Segments[i+1:]
		if j := slices.IndexFunc(rest, func(s Segment) bool { return s.hasHeader() }); j >= 0 {
			next := rest[j].header
			from := time.Unix(0, next.hold.from)
			if next.run == run || end.unshared.After(from) {
				run = next.run
				s.step = rest[j].step
				s.header.run = run
				s.header.hold = hold{from: next.hold.from, by: next.hold.by, upto: next.opened.UnixNano()}
				continue
			}
			if j == 0 && first.unshared.IsZero() {
				// No record is left to compare, but the next run's hold says how this segment ended.
				first = ending{last: next.opened.Add(-next.hold.by), unshared: from}
			}
		}
		// A segment that continues a run starts with a copy of that run's note, if there is one. Its old times yield no hold.
		s.header.hold = before.holdUntil(first)
		before = before.latest(end)
	}
}

// holdUntil returns the longest hold that a restart between a and b could have had. An acknowledgement during a pause leaves the
// same timestamps as a restart. holdUntil assumes the restart, because that keeps the messages.
func (a ending) holdUntil(b ending) hold {
	by := bounded(min(b.last.Sub(a.last), b.unshared.Sub(a.unshared)))
	if a.unshared.IsZero() || by <= 0 {
		return hold{}
	}
	return hold{from: a.unshared.UnixNano(), by: by, upto: b.last.UnixNano()}
}
