package segment

import (
	"math"
	"slices"
	"time"
)

// Only the wall clock can tell how long a peer was down, and that clock may be wrong by years. A message that no other peer has
// must not be skipped or deleted because of such an estimate. So downtime does not count toward the age of such a message: each
// startup moves the message's date forward by the downtime. This is called a hold. Record.Held records the total shift, so the
// estimated publication time is still known.
//
// A hold rewrites no record. Each run stores its hold in the headers of its segments. At startup, the saver applies the holds of
// all later runs to each segment.

// hold describes how one startup moved the dates of the local messages that no neighbor had acknowledged. The zero value moves
// nothing.
type hold struct {
	from int64         // the hold applies to local messages dated at or after this time
	by   time.Duration // how far the dates move forward
	upto int64         // the start of the run; no date moves past it. It is not stored in headers
}

// move returns the date that a local message has after the hold.
func (h hold) move(at int64) int64 {
	if h.from == 0 || at < h.from {
		return at
	}
	return min(at+int64(h.by), h.upto)
}

// holdOf returns the hold of the run that wrote a segment, in core time. If the wall clock was set forward during that run, the
// downtime before the run was longer by the same amount.
func (s *Saver) holdOf(segment *Segment) hold {
	h := segment.header.hold
	if h.from == 0 {
		return hold{}
	}
	return hold{from: h.from - int64(s.skew), by: h.by + segment.step, upto: segment.header.opened.UnixNano() + int64(segment.step-s.skew)}
}

// addHolds adds the holds of all later runs to each segment's dating, earliest first.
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

// held returns the date of a local message after all holds. guess is its date without them.
func (d *dating) held(guess int64) int64 {
	at := guess
	for _, h := range d.holds {
		at = h.move(at)
	}
	return max(min(at, d.limit), guess)
}

// concerns reports whether some hold applies to a local message with the date guess. That includes a hold of zero length, which
// occurs when the wall clock has gone back.
func (d *dating) concerns(guess int64) bool {
	return slices.ContainsFunc(d.holds, func(h hold) bool { return guess >= h.from })
}

// holdRecord applies the holds to a record that has just been decoded.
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

// holdRun applies the holds to the times of r. Holds preserve the order of dates, so it is enough to move the oldest and the
// newest.
func (p *Part) holdRun(r Run) Run {
	if d := &p.In.dating; p.Local && len(d.holds) > 0 {
		r.Before = d.held(r.Before)
		r.Oldest = d.held(r.Oldest)
		r.Newest = d.held(r.Newest)
	}
	return r
}

// hold computes p.Runs and p.Held by applying the holds to the saved values.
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

// LeastHeld returns the smallest amount by which this folder's holds have moved the date of a message in p.
func (p *Part) LeastHeld() time.Duration {
	least := time.Duration(math.MaxInt64)
	for i, saved := range p.saved {
		least = min(least, time.Duration(p.Runs[i].Oldest-saved.Oldest), time.Duration(p.Runs[i].Newest-saved.Newest))
	}
	return least
}

// Return describes the downtime before the current run, as determined at startup. Its times are core time, in Unix nanoseconds.
type Return struct {
	Outage time.Duration // how long the peer was down, by the wall clock
	Behind time.Duration // how far the wall clock is behind the saved timestamps; if so, Outage is 0

	// Guessed is the latest date of any message whose age includes the downtime. It is math.MinInt64 for a new folder.
	Guessed int64
	// Unshared is the date from which on the local messages were moved by the hold. No neighbor has acknowledged them.
	Unshared int64
}

// describeReturn computes the Return. Call it after the segments have their extents. last is the time of the last record, or
// zero if there is none.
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
