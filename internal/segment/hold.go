package segment

import (
	"math"
	"slices"
	"time"
)

// Only the wall clock can say for how long a folder was off, and it may be wrong by years. A message that no other peer has must not
// be skipped or deleted for that guess. So an outage does not count toward the age of such a message: each start holds it, which
// moves its date forward by the outage. Record.Held says by how much, so the best guess of the date is not lost.
//
// No record is rewritten for that. Each run has its hold in the headers of its segments, and a start applies the holds of all later
// runs to each segment.

// hold is what one start has done to the local messages that no neighbor had confirmed. The zero value holds nothing.
type hold struct {
	from int64         // it concerns the local messages that are dated at this time or later
	by   time.Duration // their dates move forward by this much
	upto int64         // they move no further than this, which is when the run began. Headers do not save it
}

// move returns the date that a local message has after the hold.
func (h hold) move(at int64) int64 {
	if h.from == 0 || at < h.from {
		return at
	}
	return min(at+int64(h.by), h.upto)
}

// holdOf returns the hold of a segment's run, in the core's time. If the wall clock was set forward during that run, the outage
// before it was longer by as much.
func (s *Saver) holdOf(segment *Segment) hold {
	h := segment.header.hold
	if h.from == 0 {
		return hold{}
	}
	return hold{from: h.from - int64(s.skew), by: h.by + segment.step, upto: segment.header.opened.UnixNano() + int64(segment.step-s.skew)}
}

// addHolds gives the dating of each segment the holds of all later runs, the earliest first.
func (s *Saver) addHolds(datings []dating, now time.Time) {
	var holds []hold
	run := s.run
	next := hold{}
	if s.hold.from != 0 {
		next = hold{from: s.hold.from - int64(s.skew), by: s.hold.by, upto: now.UnixNano()}
	}
	for i := range slices.Backward(s.segments) {
		segment := &s.segments[i]
		intact := !segment.header.opened.IsZero()
		if (!intact && run == s.run || intact && segment.header.run != run) && next.from != 0 {
			holds = slices.Insert(slices.Clone(holds), 0, next)
			next = hold{}
		}
		if intact {
			run = segment.header.run
			next = s.holdOf(segment)
		}
		datings[i].holds = holds
	}
}

// held returns the date of a local message, given the date that the wall clock's guesses alone would give it.
func (d *dating) held(guess int64) int64 {
	at := guess
	for _, h := range d.holds {
		at = h.move(at)
	}
	return max(min(at, d.limit), guess)
}

// concerns reports whether some start has held a local message, if only by nothing because the wall clock had gone back.
func (d *dating) concerns(guess int64) bool {
	return slices.ContainsFunc(d.holds, func(h hold) bool { return guess >= h.from })
}

// holdRecord moves the dates of a record that has just been decoded.
func (d *dating) holdRecord(r *Record) {
	if !r.Local || len(d.holds) == 0 {
		return
	}
	guess := r.Published.UnixNano()
	by := time.Duration(d.held(guess) - guess)
	r.Published = r.Published.Add(by)
	r.Before = time.Unix(0, d.held(r.Before.UnixNano()))
	r.Held += by
	r.Late = r.Late || by > 0 || d.concerns(guess)
}

// holdRun moves the dates of a run of a part. A later message never gets an earlier date, so the ends of the run stay its ends.
func (p *Part) holdRun(r Run) Run {
	if d := &p.In.dating; p.Local && len(d.holds) > 0 {
		r.Before = d.held(r.Before)
		r.Oldest = d.held(r.Oldest)
		r.Newest = d.held(r.Newest)
	}
	return r
}

// hold sets the runs of a part, and its largest hold, from what its segment has saved.
func (p *Part) hold() {
	p.Runs = p.saved
	p.Held = p.savedHeld
	if !p.Local || len(p.In.dating.holds) == 0 {
		return
	}
	p.Runs = make([]Run, len(p.saved))
	for i, saved := range p.saved {
		p.Runs[i] = p.holdRun(saved)
		most := max(p.Runs[i].Oldest-saved.Oldest, p.Runs[i].Newest-saved.Newest)
		p.Held = max(p.Held, p.savedHeld+time.Duration(most))
	}
}

// LeastHeld is the least by which this folder's holds have moved a message of the part.
func (p *Part) LeastHeld() time.Duration {
	least := time.Duration(math.MaxInt64)
	for i, saved := range p.saved {
		least = min(least, time.Duration(p.Runs[i].Oldest-saved.Oldest), time.Duration(p.Runs[i].Newest-saved.Newest))
	}
	return least
}

// Return is what a start has found out about the time for which its folder was off. Its times are the core's.
type Return struct {
	Outage time.Duration // for how long the folder was off, by the wall clock
	Behind time.Duration // by how much the wall clock is behind the saved times, in which case Outage is 0

	Guessed  int64 // no message that has aged by the outage has a later date; math.MinInt64 for a new folder
	Unshared int64 // the local messages that are dated at this time or later were held, and no neighbor has confirmed them
}

// describeReturn is called once the segments have their extents. It takes the time of the last record, which is zero if there is none.
func (s *Saver) describeReturn(last, now time.Time) Return {
	r := Return{Behind: s.skew, Guessed: math.MinInt64, Unshared: now.UnixNano()}
	if last.IsZero() {
		return r
	}
	r.Outage = max(bounded(now.Sub(last)), 0)
	r.Guessed = last.UnixNano() - int64(s.skew)
	if s.hold.from == 0 {
		return r
	}
	from := s.hold.from - int64(s.skew)
	r.Unshared = min(from+int64(s.hold.by), r.Unshared)
	r.Guessed = min(r.Guessed, from)
	for i := range s.segments {
		for _, part := range s.segments[i].extent.Parts {
			if !part.Local {
				r.Guessed = max(r.Guessed, part.Runs[len(part.Runs)-1].Newest)
			}
		}
	}
	for _, expired := range s.catalog.gone {
		r.Guessed = max(r.Guessed, expired.Newest)
	}
	return r
}
